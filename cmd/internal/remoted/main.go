package remoted

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/admission"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/version"
)

const usage = `Usage: holdfast-remote [--listen ADDRESS:PORT] [--log LEVEL]
       holdfast-remote join ADDRESS[:PORT] --node NAME --token TOKEN --ca-hash HASH
       holdfast-remote reload|leave

Runs resources for a Holdfast cluster on a machine that is not one of its members.
"hcs cluster token --remote NAME" on a cluster node prints the join command.

SIGTERM has the cluster stop this node's resources first. SIGHUP and "reload" restart the daemon, and stop nothing.
"leave" stops and disables holdfast-remote.service, and deletes this node's certificate.

Options:
`

// codeConfig is EX_CONFIG, after which systemd does not restart the daemon.
const codeConfig = 78

// Main runs the program, and returns its exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("holdfast-remote", pflag.ContinueOnError)
	flags.SetOutput(stdout)
	flags.Usage = func() { fmt.Fprint(stdout, usage, flags.FlagUsages()) }
	port := strconv.Itoa(api.RemotePort)
	if p := os.Getenv("PCMK_remote_port"); p != "" { // a bundle's control-port
		port = p
	}
	listen := flags.String("listen", net.JoinHostPort(strings.Trim(os.Getenv("PCMK_remote_address"), "[]"), port),
		"the `address` for the cluster nodes")
	level := flags.String("log", "", "the minimum log `level`: debug, info, warn or error")
	showVersion := flags.Bool("version", false, "print the version")
	var request admission.Request
	flags.StringVar(&request.Node, "node", "", "join: this machine's node `name`")
	flags.StringVar(&request.Token, "token", "", "join: the `token`")
	flags.StringVar(&request.CAHash, "ca-hash", "", "join: the `hash` of the cluster's CA certificate")
	noStart := flags.Bool("no-start", false, "join: do not enable and start holdfast-remote.service")
	force := flags.Bool("force", false, "join: replace the certificate that this machine has")

	err, code := flags.Parse(args), api.CodeUsage
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return 0
	case err != nil:
	case *showVersion:
		fmt.Fprintln(stdout, "holdfast-remote", version.Number)
	case flags.NArg() == 0 && os.Getpid() == 1:
		return runInit(args, stderr)
	case flags.NArg() == 0:
		if err, code = serve(*listen, *level), api.CodeError; errors.As(err, &configError{}) {
			code = codeConfig
		}
	case flags.NArg() == 1 && flags.Arg(0) == "reload":
		err, code = reload(paths.FromEnv()), api.CodeError
	case flags.NArg() == 1 && flags.Arg(0) == "leave":
		err, code = leave(paths.FromEnv(), stdout), api.CodeError
	case flags.NArg() != 2 || flags.Arg(0) != "join" ||
		request.Node == "" || request.Token == "" || request.CAHash == "":
		err = errors.New("invalid arguments: see holdfast-remote --help")
	default:
		request.Addr = flags.Arg(1)
		err, code = join(request, *force, !*noStart, stdout), api.CodeError
	}
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, "holdfast-remote:", err)
	return code
}

// runInit is process 1 of a container. It runs the daemon as a child, and collects the orphans of agents, which the
// daemon could not do without taking the exit codes of the agents themselves.
func runInit(args []string, stderr io.Writer) int {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	self, _ := os.Executable() // if it is unknown, Start says so
	child := exec.Command(self, args...)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	if err := child.Start(); err != nil {
		fmt.Fprintln(stderr, "holdfast-remote:", err)
		return api.CodeError
	}
	go func() {
		for s := range signals {
			_ = child.Process.Signal(s) // it may have exited
		}
	}()
	for {
		var status syscall.WaitStatus
		if pid, err := syscall.Wait4(-1, &status, 0, nil); pid == child.Process.Pid || errors.Is(err, syscall.ECHILD) {
			return status.ExitStatus() & 0xff
		}
	}
}

// joinTimeout bounds the exchange with the cluster.
const joinTimeout = time.Minute

func join(r admission.Request, force, start bool, stdout io.Writer) error {
	dirs := paths.FromEnv()
	// Without a start, the certificate can be fetched ahead of a migration, while Pacemaker still runs.
	if err := checkNotMember(dirs); err != nil {
		return err
	} else if err := checkNoPacemaker(); err != nil && start {
		return fmt.Errorf("%w, or add --no-start", err)
	}
	if old, err := pki.Load(dirs.RemotePKI()); err == nil && !force {
		return fmt.Errorf("this machine is already the remote node %s of the cluster %s; add --force to replace its "+
			"certificate", pki.RemoteName(old.Cert.Leaf), old.Cluster)
	}
	if err := os.MkdirAll(dirs.RemotePKI(), 0o700); err != nil { // before the token is used up
		return err
	}
	if _, _, err := net.SplitHostPort(r.Addr); err != nil {
		r.Addr = net.JoinHostPort(strings.Trim(r.Addr, "[]"), "5420")
	}
	ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
	defer cancel()
	if err := admission.JoinRemote(ctx, r, dirs.RemotePKI()); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "This machine has the certificate of the remote node %s.\n", r.Node)
	if !start || !hasUnit() {
		fmt.Fprintln(stdout, "Start holdfast-remote, and the cluster connects to it.")
		return nil
	}
	for _, verb := range []string{"enable", "reload-or-restart"} {
		if err := runSystemctl(verb); err != nil {
			return err
		}
	}
	fmt.Fprintln(stdout, "holdfast-remote is running, and starts at boot. The cluster connects to it.")
	return nil
}
