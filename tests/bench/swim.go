package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// swimNodeArg makes this program one memberlist node: bench swim-node NAME TOKEN_MS [PORT_TO_JOIN].
const swimNodeArg = "swim-node"

// swimConfig tunes memberlist to detect a dead node within about one token: half a probe interval until somebody probes
// it, one for the probe, and three of suspicion. Lifeguard's longer suspicion would exceed the token.
func swimConfig(name string, token time.Duration) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name, c.AdvertiseAddr, c.SecretKey = name, "127.0.0.1", make([]byte, 32)
	c.ProbeInterval, c.ProbeTimeout, c.GossipInterval = token/5, token/10, token/10
	c.SuspicionMult, c.SuspicionMaxTimeoutMult, c.DisableTcpPings = 3, 1, true
	c.Logger = log.New(io.Discard, "", 0)
	return c
}

// countingTransport counts the UDP packets that a node sends.
type countingTransport struct {
	*memberlist.NetTransport
	packets atomic.Int64
}

func (t *countingTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	t.packets.Add(1)
	return t.NetTransport.WriteToAddress(b, to)
}

// swimPrinter prints what memberlist decides.
type swimPrinter struct{}

func (swimPrinter) NotifyJoin(*memberlist.Node)    {}
func (swimPrinter) NotifyLeave(n *memberlist.Node) { fmt.Println("lost", n.Name) }
func (swimPrinter) NotifyUpdate(*memberlist.Node)  {}

// runSwimNode runs until its standard input closes. It answers each line there with its packet count.
func runSwimNode(args []string) error {
	token, err := time.ParseDuration(args[1] + "ms")
	if err != nil {
		return err
	}
	c := swimConfig(args[0], token)
	inner, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{c.AdvertiseAddr},
		Logger: c.Logger})
	if err != nil {
		return err
	}
	t := &countingTransport{NetTransport: inner}
	c.Transport, c.Events, c.AdvertisePort = t, swimPrinter{}, inner.GetAutoBindPort()
	list, err := memberlist.Create(c)
	if err != nil {
		return err
	}
	for _, port := range args[2:] {
		if _, err := list.Join([]string{c.AdvertiseAddr + ":" + port}); err != nil {
			return err
		}
	}
	fmt.Println("port", c.AdvertisePort)
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		fmt.Println("packets", t.packets.Load())
	}
	return nil
}

// swimNode is a process that runs runSwimNode.
type swimNode struct {
	cmd     *exec.Cmd
	stdin   io.WriteCloser
	port    string
	answers chan string

	mu   sync.Mutex
	lost map[string]time.Time // when each node was first declared dead
}

// startSwimNode starts a node that joins the others.
func startSwimNode(name string, token int, others []*swimNode) (*swimNode, error) {
	args := []string{swimNodeArg, name, strconv.Itoa(token)}
	for _, o := range others {
		args = append(args, o.port)
	}
	n := &swimNode{cmd: exec.Command("/proc/self/exe", args...), answers: make(chan string, 1),
		lost: make(map[string]time.Time)}
	n.cmd.Stderr = os.Stderr
	out, err := n.cmd.StdoutPipe()
	if err == nil {
		n.stdin, err = n.cmd.StdinPipe()
	}
	if err == nil {
		err = n.cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	go n.read(out)
	if n.port = <-n.answers; n.port == "" {
		return nil, fmt.Errorf("memberlist node %s did not start: %v", name, n.cmd.Wait())
	}
	return n, nil
}

func (n *swimNode) read(out io.Reader) {
	defer close(n.answers)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		kind, value, _ := strings.Cut(lines.Text(), " ")
		n.mu.Lock()
		if kind == "lost" && n.lost[value].IsZero() {
			n.lost[value] = time.Now()
		}
		n.mu.Unlock()
		if kind == "port" || kind == "packets" {
			n.answers <- value
		}
	}
}

func (n *swimNode) lostAt(name string) time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lost[name]
}

func (n *swimNode) countPackets() (float64, error) {
	if _, err := fmt.Fprintln(n.stdin); err != nil {
		return 0, err
	}
	return strconv.ParseFloat(<-n.answers, 64)
}

func (n *swimNode) stop() {
	_ = n.cmd.Process.Kill() // it may have been killed already
	_ = n.cmd.Wait()
}
