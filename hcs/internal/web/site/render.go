package site

import (
	"bytes"
	"encoding/json"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// badge is a state. Each tone has its own symbol as well as its own colour.
type badge struct{ Text, Tone string }

var tones = map[string]string{
	"healthy": "good", "online": "good", "recovered": "good", "primary": "good", "replica": "good",
	"unavailable": "bad", "bad": "bad", "critical": "bad", "unclean": "bad", "offline": "bad", "failed": "bad",
	"blocked": "bad", "degraded": "warn", "attention": "warn", "warning": "warn", "open": "warn", "standby": "warn",
	"maintenance": "warn", "pending": "warn",
	"granted": "good", "expired": "bad", "overdue": "bad", "unknown": "warn",
	"verified": "good", "unverified": "warn", "wrong": "bad", "done": "good", "querying": "warn", "executing": "warn",
}

func newBadge(word string) badge { return badge{word, tones[word]} }

// encodeList writes a list into an attribute, for the script.
func encodeList[T string | protocol.Setting](list []T) (string, error) {
	raw, err := json.Marshal(list)
	return string(raw), err
}

func describePlace(p state.Place) badge {
	word, tone := show.Word(p)
	if p.Unclean {
		word = "perhaps " + word
	}
	return badge{word, map[render.Tone]string{render.Good: "good", render.Attention: "warn", render.Bad: "bad"}[tone]}
}

var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"badge": newBadge, "device": describeDevice, "lags": describeLags, "bytes": formatBytes,
		"advice": splitAdvice, "alarmAdvice": splitAlarmAdvice, "note": describeNote, "score": describeScore,
		"words": encodeList[string], "settings": encodeList[protocol.Setting],
		"args":  func(words ...string) (string, error) { return encodeList(words) },
		"place": describePlace, "effect": show.Effect, "join": strings.Join, "path": url.PathEscape,
		"when":  func(ms int64) string { return time.UnixMilli(ms).Format("Jan 2 15:04:05") },
		"clock": func(ms int64) string { return time.UnixMilli(ms).Format("15:04:05.000") },
		"span":  func(ms int64) string { return render.Span(time.Duration(ms) * time.Millisecond) },
		"sub":   func(a, b int64) int64 { return a - b },
	}).ParseFS(files, "templates/*.html"))
})

// page is the input of a template.
type page[T any] struct {
	protocol.Identity
	Name, Error string
	Content     template.HTML
	Data        T
}

func newPage[T any](path, name string, load func(*request) (T, error)) route {
	return route{method: "GET", path: path, serve: func(w http.ResponseWriter, r *request) (err error) {
		p, status := page[T]{Identity: r.Identity, Name: name}, http.StatusOK
		var content bytes.Buffer
		if p.Data, err = load(r); err == nil {
			if err := templates().ExecuteTemplate(&content, name, p); err != nil {
				return err
			}
			p.Content = template.HTML(content.String()) // escaped by the template above
		} else if p.Error, status = err.Error(), mapStatus(err); status == http.StatusUnauthorized {
			return err
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(status)
		return templates().ExecuteTemplate(w, "layout", p)
	}}
}
