package ipc

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// rawType is the content type of a reply that consists of one line of JSON and an unescaped text.
const rawType = "application/x-holdfast-raw"

// ReplyRaw writes v as JSON, followed by a large text as it is. Only CallRaw can read that.
func ReplyRaw(w http.ResponseWriter, v any, text string) {
	head, err := json.Marshal(v)
	if err != nil {
		Fail(w, err)
		return
	}
	w.Header().Set("Content-Type", rawType)
	w.Header().Set("Content-Length", strconv.Itoa(len(head)+1+len(text))) // so that a truncated text is an error
	// If these fail, the client is gone.
	_, _ = w.Write(append(head, '\n'))
	_, _ = io.WriteString(w, text)
}

// CallRaw is Call for a route that may answer with ReplyRaw, and then stores the text in *text. A plain JSON reply
// only fills out.
func (c *Client) CallRaw(ctx context.Context, method, path string, in, out any, text *string) error {
	resp, err := c.do(ctx, method, path, in)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := readRaw(resp, out, text); err != nil {
		return wrapReadError(ctx, method, path, err)
	}
	return nil
}

func readRaw(resp *http.Response, out any, text *string) error {
	body := io.LimitReader(resp.Body, maxReply)
	if resp.Header.Get("Content-Type") != rawType {
		defer io.Copy(io.Discard, io.LimitReader(body, 1<<16))
		return json.NewDecoder(body).Decode(out)
	}
	if resp.ContentLength < 0 || resp.ContentLength > maxReply {
		return fmt.Errorf("invalid length %d", resp.ContentLength)
	}
	r := bufio.NewReaderSize(body, int(min(resp.ContentLength, 256<<10)))
	head, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	if err := json.Unmarshal(head, out); err != nil {
		return err
	}
	var rest strings.Builder
	rest.Grow(int(resp.ContentLength))
	if _, err := r.WriteTo(&rest); err != nil {
		return err
	}
	*text = rest.String()
	return nil
}
