package site

import (
	"encoding/json"
	"net"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/status"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// route needs a login. The types are for the OpenAPI description.
type route struct {
	method, path, summary string
	serve                 func(http.ResponseWriter, *request) error
	body, reply           reflect.Type
}

func listRoutes() []route {
	return []route{
		newPage("/{$}", "overview", loadOverview),
		newPage("/resources", "resources", loadResources),
		newPage("/explain/{id}", "explain", loadExplanation),
		newPage("/incidents", "incidents", loadIncidents),
		newPage("/incidents/{id}", "incident", loadIncident),
		newPage("/alarms", "alarms", loadAlarms),
		newPage("/fencing", "fencing", loadFencing),
		newPage("/what-if", "whatif", loadWhatIf),
		newPage("/config", "config", loadConfig),
		newPage("/config/{id}", "revision", loadRevision),
		newQuery[protocol.Overview]("overview", protocol.TopicOverview, "hcs status, with fence coverage and vitals"),
		newQuery[protocol.Resources]("resources", protocol.TopicResources, "Settings and constraints of the resources"),
		newQuery[status.Explanation]("explain/{id}", protocol.TopicExplain, "hcs explain of a resource or node"),
		newQuery[[]database.Server]("databases", protocol.TopicDatabases, "hcs database status"),
		newQuery[api.AlarmStatus]("alarms", protocol.TopicAlarms, "hcs alarms --ended"),
		newQuery[protocol.Fencing]("fencing", protocol.TopicFencing, "Fence devices, their checks, and the history"),
		newQuery[[]api.Incident]("incidents", protocol.TopicIncidents, "hcs incidents; ?window=1h limits the age"),
		newQuery[api.Incident]("incidents/{id}", protocol.TopicIncident, "One incident with its evidence"),
		newQuery[protocol.Vitals]("vitals", protocol.TopicVitals, "Vitals of all nodes; ?window=5m limits the age"),
		newQuery[api.Readiness]("readiness", protocol.TopicReadiness, "The passive checks of hcs doctor"),
		newQuery[protocol.Config]("config", protocol.TopicConfig, "hcs config export, without secrets"),
		newQuery[api.History]("history", protocol.TopicHistory, "hcs config history"),
		newQuery[protocol.RevisionDiff]("history/{id}", protocol.TopicRevision, "hcs config diff"),
		newAction[protocol.Plan]("plan", "Predict an action. Verbs: "+strings.Join(protocol.ListVerbs(), ", "),
			func(a *protocol.Action) protocol.Task { return protocol.Task{Plan: a} }),
		newAction[protocol.Result]("actions", "Perform an action",
			func(a *protocol.Action) protocol.Task { return protocol.Task{Run: a} }),
		{method: "GET", path: "/api/v1/events", summary: "Server-sent events of changes", serve: streamPulses},
		{method: "POST", path: "/api/v1/logout", summary: "Revoke this session or token", serve: logout},
		{method: "GET", path: "/api/v1/openapi.json", summary: "This description", serve: describeAPI},
	}
}

func logout(w http.ResponseWriter, r *request) error {
	revoked, err := call[[]protocol.Login](r.Context(), r.server, protocol.PathLogout,
		protocol.Request{Secret: r.secret})
	if err == nil {
		r.server.setCookie(w, "", -1)
		ipc.Reply(w, revoked)
	}
	return err
}

func relay(w http.ResponseWriter, r *request, task protocol.Task) error {
	document, err := perform[json.RawMessage](r, task)
	if err == nil {
		ipc.Reply(w, document)
	}
	return err
}

func parseWindow(r *request) (time.Duration, error) {
	text := r.URL.Query().Get("window")
	window, err := time.ParseDuration(text)
	if text != "" && (err != nil || window < time.Second) {
		return 0, ipc.Errorf(api.CodeUsage, "invalid window %q: use a time such as 15m or 24h", text)
	}
	return window, nil
}

func newQuery[T any](path string, topic protocol.Topic, summary string) route {
	return route{method: "GET", path: "/api/v1/" + path, summary: summary, reply: reflect.TypeFor[T](),
		serve: func(w http.ResponseWriter, r *request) error {
			window, err := parseWindow(r)
			if err != nil {
				return err
			}
			return relay(w, r,
				protocol.Task{Query: &protocol.Query{Topic: topic, Subject: r.PathValue("id"), Window: window}})
		}}
}

func newAction[T any](path, summary string, task func(*protocol.Action) protocol.Task) route {
	return route{method: "POST", path: "/api/v1/" + path, summary: summary, body: reflect.TypeFor[protocol.Action](),
		reply: reflect.TypeFor[T](), serve: func(w http.ResponseWriter, r *request) error {
			action, err := readBody[protocol.Action](w, r.Request, maxBody)
			if err != nil {
				return err
			}
			t := task(&action)
			t.Via.Node = r.Site.Node
			if local, isTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); isTCP {
				t.Via.Address = local.IP.String()
			}
			return relay(w, r, t)
		}}
}

// object is a node of the OpenAPI document, whose shape varies.
type object map[string]any

// describeAPI derives the description from the routes and their Go types, so that it cannot go out of date.
func describeAPI(w http.ResponseWriter, _ *request) error {
	paths, schemas := object{}, object{}
	describeBody := func(t reflect.Type) object {
		if t == nil {
			return object{"description": "See the summary"}
		}
		return object{"description": "JSON",
			"content": object{"application/json": object{"schema": describeType(t, schemas)}}}
	}
	for _, r := range listRoutes() {
		if !isAPI(r.path) {
			continue
		}
		operation := object{"summary": r.summary, "responses": object{"200": describeBody(r.reply),
			"default": describeBody(reflect.TypeFor[protocol.Failure]())}}
		if r.body != nil {
			operation["requestBody"] = describeBody(r.body)
		}
		if text := (object{"type": "string"}); strings.Contains(r.path, "{id}") {
			operation["parameters"] = []object{{"name": "id", "in": "path", "required": true, "schema": text}}
		} else if strings.Contains(r.summary, "?window") {
			operation["parameters"] = []object{{"name": "window", "in": "query", "schema": text}}
		}
		paths[r.path] = object{strings.ToLower(r.method): operation}
	}
	ipc.Reply(w, object{"openapi": "3.1.0", "info": object{"title": "Holdfast", "version": version.Number},
		"paths": paths, "security": []object{{"token": []string{}}}, "components": object{"schemas": schemas,
			"securitySchemes": object{"token": object{"type": "http", "scheme": "bearer"}}}})
	return nil
}

func describeType(t reflect.Type, schemas object) object {
	if t.Implements(reflect.TypeFor[json.Marshaler]()) {
		return object{}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return describeType(t.Elem(), schemas)
	case reflect.Slice, reflect.Array:
		return object{"type": []string{"array", "null"}, "items": describeType(t.Elem(), schemas)}
	case reflect.Map:
		return object{"type": []string{"object", "null"}, "additionalProperties": describeType(t.Elem(), schemas)}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.Struct:
		if schemas[t.String()] == nil {
			properties := object{}
			schemas[t.String()] = object{"type": "object", "properties": properties}
			for _, f := range reflect.VisibleFields(t) {
				if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
					properties[name] = describeType(f.Type, schemas)
				}
			}
		}
		return object{"$ref": "#/components/schemas/" + t.String()}
	}
	return object{"type": "number"}
}
