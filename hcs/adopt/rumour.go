package adopt

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A node that has to go back tells the others why. Else they would wait for it until their stage is over, and nobody fences meanwhile. It answers on a port of
// Holdfast's, which is free then.

// rumours are what a node has heard from others and told them.
type rumours struct {
	asked time.Time // when it asks again
	told  bool
}

const (
	rumourPause = 3 * time.Second // also before the first question: usually there is nothing to hear
	rumourLimit = time.Second     // for one answer
	tellLimit   = 10 * time.Second
)

// hear asks the other nodes whether one has gone back, and returns why.
func (k *keeper) hear(ctx context.Context) string {
	if time.Now().Before(k.asked) {
		return ""
	}
	k.asked = time.Now().Add(rumourPause)
	heard := make([]string, len(k.part.Nodes))
	var asking sync.WaitGroup
	for i, n := range k.part.Nodes {
		if list := k.part.Addresses[n]; n != k.part.Node && len(list) > 0 {
			asking.Go(func() { heard[i] = reason(ctx, net.JoinHostPort(list[0], strconv.Itoa(k.part.Port)), k.part) })
		}
	}
	asking.Wait()
	for i, why := range heard {
		if why != "" {
			return k.part.Nodes[i] + " has rolled back: " + why
		}
	}
	return ""
}

// reason asks a node why it has gone back. It is "" for one that has not.
func reason(ctx context.Context, address string, part *Part) string {
	ctx, cancel := context.WithTimeout(ctx, rumourLimit)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(rumourLimit)) // without one it is the other side that ends it
	fmt.Fprintln(conn, part.ID, part.Node)
	text := line(conn)
	why, ours := strings.CutPrefix(text, part.ID+" ")
	if !ours { // it is the port of somebody else
		return ""
	}
	return why
}

// maxReason bounds what a node says.
const maxReason = 8 << 10

// line reads what the other side says.
func line(conn net.Conn) string {
	text, _ := bufio.NewReader(io.LimitReader(conn, maxReason)).ReadString('\n') // what did not come says nothing
	return strings.TrimSpace(text)
}

// tell answers the other nodes until each one has heard why this one goes back.
func (k *keeper) tell(ctx context.Context) {
	if k.trouble == nil || k.told { // what the others see too needs no telling
		return
	}
	k.told = true
	l, err := net.Listen("tcp", ":"+strconv.Itoa(k.part.Port))
	if err != nil {
		k.say("cannot notify the other nodes: %v", err)
		return
	}
	why := strings.Join(strings.Fields(k.trouble.Error()), " ")
	answer := func() { answerAll(ctx, l, k.part, why) }
	if k.part.Way == There {
		go answer() // it ends with the limit, or with this process
		return
	}
	answer() // the port is needed now
}

// answerAll ends when every other node has asked, or after a while.
func answerAll(ctx context.Context, l net.Listener, part *Part, why string) {
	defer l.Close()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tellLimit)
	defer cancel()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	waiting := slices.DeleteFunc(slices.Clone(part.Nodes), func(n string) bool { return n == part.Node })
	for len(waiting) > 0 {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		_ = conn.SetDeadline(time.Now().Add(rumourLimit)) // who does not ask gets no answer
		node, ours := strings.CutPrefix(line(conn), part.ID+" ")
		if who := slices.Index(waiting, node); ours && who >= 0 {
			fmt.Fprintln(conn, part.ID, why)
			waiting = slices.Delete(waiting, who, who+1)
		}
		conn.Close()
	}
}
