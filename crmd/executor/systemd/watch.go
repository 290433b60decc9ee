package systemd

import (
	"context"
	"fmt"
	"sync"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"
)

const (
	busName     = "org.freedesktop.systemd1"
	managerPath = "/org/freedesktop/systemd1"
)

// unitEvents is a connection that receives the state changes of units. It is separate from the connection of the
// operations, because go-systemd's subscription queries systemd for every signal of every unit.
type unitEvents struct {
	conn  *godbus.Conn
	ended chan struct{}

	mu       sync.Mutex
	watchers map[*unitWatcher]bool
}

type unitWatcher struct {
	path   godbus.ObjectPath
	notify func()
	down   bool // systemd repeats a state in several signals
}

// Watch calls notify, which must not block, when a unit becomes inactive or failed, or already is. It returns nil
// when ctx ends, and an error when the connection fails.
func (c *Client) Watch(ctx context.Context, typ string, notify func()) error {
	var events *unitEvents
	select {
	case r := <-c.dials.DoChan("events", func() (any, error) { return c.subscribe() }):
		if r.Err != nil {
			return fmt.Errorf("cannot subscribe to systemd's signals: %w", r.Err)
		}
		events = r.Val.(*unitEvents)
	case <-ctx.Done():
		return nil
	}
	unit, err := events.readProperty(ctx, UnitName(typ), "Id") // an alias gets no signals
	if err != nil {
		return err
	}
	w := &unitWatcher{path: unitPath(unit), notify: notify}
	events.mu.Lock()
	events.watchers[w] = true
	events.mu.Unlock()
	defer func() {
		events.mu.Lock()
		defer events.mu.Unlock()
		delete(events.watchers, w)
	}()
	state, err := events.readProperty(ctx, unit, "ActiveState")
	if err != nil {
		return err
	}
	if isDown(state) {
		notify()
	}
	select {
	case <-ctx.Done():
		return nil
	case <-events.ended:
		return errNoBus
	}
}

func unitPath(unit string) godbus.ObjectPath {
	return godbus.ObjectPath(managerPath + "/unit/" + dbus.PathBusEscape(unit))
}

func (e *unitEvents) readProperty(ctx context.Context, unit, name string) (value string, err error) {
	err = e.conn.Object(busName, unitPath(unit)).
		CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, busName+".Unit", name).Store(&value)
	if err != nil {
		return "", fmt.Errorf("cannot read %s of unit %s: %w", name, unit, err)
	}
	return value, nil
}

func isDown(state string) bool { return state == "inactive" || state == "failed" }

// subscribe returns the connection for signals, and opens it if necessary. It ends with the client.
func (c *Client) subscribe() (*unitEvents, error) {
	if events := c.events.Load(); events != nil && events.conn.Connected() {
		return events, nil
	}
	conn, err := c.o.Dial(c.open)
	if err != nil {
		return nil, err
	}
	if !isDirect(conn) { // a direct connection gets all signals
		err = conn.AddMatchSignalContext(c.open, godbus.WithMatchSender(busName),
			godbus.WithMatchInterface("org.freedesktop.DBus.Properties"), godbus.WithMatchMember("PropertiesChanged"),
			godbus.WithMatchArg(0, busName+".Unit"))
	}
	if err == nil { // systemd sends no signals without a subscriber
		err = conn.Object(busName, managerPath).CallWithContext(c.open, busName+".Manager.Subscribe", 0).Err
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	events := &unitEvents{conn: conn, ended: make(chan struct{}), watchers: map[*unitWatcher]bool{}}
	signals := make(chan *godbus.Signal, 256)
	conn.Signal(signals)
	go events.dispatchSignals(signals)
	c.events.Store(events)
	return events, nil
}

// dispatchSignals runs until the connection is closed.
func (e *unitEvents) dispatchSignals(signals <-chan *godbus.Signal) {
	defer close(e.ended)
	for {
		select {
		case s, ok := <-signals:
			if !ok {
				return
			}
			e.dispatchSignal(s)
		case <-e.conn.Context().Done():
			return
		}
	}
}

func (e *unitEvents) dispatchSignal(s *godbus.Signal) {
	if len(s.Body) < 2 {
		return
	}
	changed, _ := s.Body[1].(map[string]godbus.Variant)
	state, ok := changed["ActiveState"].Value().(string)
	if !ok {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for w := range e.watchers {
		if w.path != s.Path {
			continue
		}
		if isDown(state) && !w.down {
			w.notify()
		}
		w.down = isDown(state)
	}
}
