package ipc

import (
	"net/http"
	"strings"
	"testing"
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
