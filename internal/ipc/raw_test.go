package ipc

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
)

func TestCallRaw_ReadsBothFormsAndRefusesATruncatedText(t *testing.T) {
	large := strings.Repeat("<a b=\"ä\"/>\n", 100_000)
	mux := http.NewServeMux()
	mux.HandleFunc("/raw", func(w http.ResponseWriter, _ *http.Request) { ReplyRaw(w, word{"two\nlines"}, large) })
	mux.HandleFunc("/older", func(w http.ResponseWriter, _ *http.Request) { Reply(w, word{"plain"}) })
	mux.HandleFunc("/truncated", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", rawType)
		w.Header().Set("Content-Length", "100")
		_, _ = w.Write([]byte("{}\n<a/>"))
	})
	c := serve(t, mux)
	for _, want := range []struct {
		path, head, text string
		fails            bool
	}{{"/raw", "two\nlines", large, false}, {"/older", "plain", "", false}, {"/truncated", "", "", true}} {
		var head word
		var text string
		err := c.CallRaw(t.Context(), http.MethodGet, want.path, nil, &head, &text)
		if (err != nil) != want.fails || head.Text != want.head || text != want.text {
			t.Errorf("%s: got %q and %d bytes, error %v", want.path, head.Text, len(text), err)
		}
	}
}

// net/http reports the context's error only once. A reader that gets data with it, and reads again, sees the closed
// connection instead.
func TestCall_ReportsACancellationDuringTheAnswer(t *testing.T) {
	for name, call := range map[string]func(context.Context, *Client) error{
		"Call": func(ctx context.Context, c *Client) error { return c.Call(ctx, http.MethodGet, "/", nil, &word{}) },
		"CallRaw": func(ctx context.Context, c *Client) error {
			return c.CallRaw(ctx, http.MethodGet, "/", nil, &word{}, new(string))
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer server.Close()
			c := NewClientOn("the daemon", &http.Transport{
				DialContext: func(context.Context, string, string) (net.Conn, error) { return client, nil },
			})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			result := make(chan error, 1)
			go func() { result <- call(ctx, c) }()
			if _, err := http.ReadRequest(bufio.NewReader(server)); err != nil {
				t.Fatal(err)
			}
			const truncated = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n20\r\n{\"Text\":"
			if _, err := io.WriteString(server, truncated); err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // until the client waits for the rest of the chunk
			cancel()
			if err := <-result; !errors.Is(err, context.Canceled) {
				t.Errorf("%s: got %v, want a cancellation", name, err)
			}
		})
	}
}
