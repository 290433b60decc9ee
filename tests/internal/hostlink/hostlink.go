// Package hostlink lets a browser on this machine reach the web interface of a lab cluster.
package hostlink

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

const envListener = "HOLDFAST_HOST_LISTENER"

// Open listens on the machine's loopback, and lets the room inherit the socket. Call it before holdfast.Main.
func Open() {
	if room.Inside() {
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return // Serve then has no link
	}
	defer listener.Close()
	if file, err := listener.(*net.TCPListener).File(); err == nil {
		defer file.Close()
		if fd, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD, 100); err == nil { // above those that the room uses
			os.Setenv(envListener, strconv.Itoa(fd))
		}
	}
}

// Serve returns a link that enables the web interface and logs in, "" without Open. It follows the first node that is
// on, and serves until the process ends.
func Serve(c *lab.Cluster) string {
	fd, err := strconv.Atoi(os.Getenv(envListener))
	if err != nil {
		return ""
	}
	syscall.CloseOnExec(fd)
	listener, err := net.FileListener(os.NewFile(uintptr(fd), "host"))
	if err != nil {
		return ""
	}
	first := func() *lab.Node {
		for _, n := range c.Nodes() {
			if n.Powered() {
				return n
			}
		}
		return c.Nodes()[0]
	}
	entry, mux := "/"+rand.Text(), http.NewServeMux()
	mux.HandleFunc("GET "+entry, func(w http.ResponseWriter, r *http.Request) {
		var link struct{ Secret string }
		out, err := first().Exec(r.Context(), "sh", "-ec", "hcs status >&2; hcs web enable >&2; hcs --json web login")
		if err != nil || json.Unmarshal([]byte(out), &link) != nil {
			http.Error(w, fmt.Sprint("Create the cluster, then reload this page.\n\n", err), http.StatusConflict)
			return
		}
		http.Redirect(w, r, "/login#"+link.Secret, http.StatusSeeOther)
	})
	mux.Handle("/", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "https", Host: fmt.Sprint(first().Addr(0), ":", clusterfile.DefaultWebPort)})
			r.Out.Host = r.In.Host
		},
		// Only the lab's nodes are on this network, and their CA is made later.
		Transport:    &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	})
	go http.Serve(listener, mux)
	return "http://" + listener.Addr().String() + entry
}
