// Package arch holds the rules of the architecture as tables; its tests enforce them.
package arch

// pure lists the packages that decide, each with what is below it: no I/O, no clock, no goroutine, and no import that
// has them. Their tests need nothing but values.
var pure = []string{
	"api",
	"cib",
	"clusterfile",
	"corosyncd/cmap",
	"corosyncd/detector",
	"corosyncd/engine",
	"corosyncd/frame",
	"corosyncd/internal/vsync",
	"corosyncd/member",
	"corosyncd/quorum",
	"crmd/alert",
	"crmd/attrs",
	"crmd/confirm",
	"crmd/controller",
	"crmd/executor/opqueue",
	"crmd/history",
	"crmd/incident",
	"crmd/internal/confinement",
	"crmd/internal/contacts",
	"crmd/internal/fencerepair",
	"crmd/internal/health",
	"crmd/internal/remoteaddr",
	"crmd/internal/revision",
	"crmd/internal/readiness",
	"crmd/metrics",
	"crmd/status",
	"crmd/store/content",
	"crmd/timing",
	"crmd/transition",
	"crmd/worker",
	"fenced/driver/catalogue",
	"fenced/driver/ipmi/lanplus",
	"fenced/driver/param",
	"fenced/internal/identity",
	"fenced/internal/mapping",
	"fenced/plan",
	"fencing",
	"hcs/adopt/course",
	"hcs/adopt/survey",
	"hcs/checkup",
	"hcs/edit",
	"hcs/state",
	"hcs/supervisor/policy",
	"internal/charset",
	"internal/clusteropt",
	"internal/dbstatus",
	"internal/deadline",
	"internal/effective",
	"internal/exitcode",
	"internal/exposition",
	"internal/fencekind",
	"internal/pgsettings",
	"internal/redact",
	"internal/ring",
	"internal/verdict",
	"qdevice/arbiter",
	"qdevice/client",
	"qdevice/wire",
	"resource-agents/arbitration",
	"sbd/petting",
	"sbd/sbdconf",
	"sbd/sbdformat",
	"sched",
	"tests/matrix/judge",
	"tests/peers/simfuzz/gen",
	"vitals/detect",
	"vitals/proctext",
	"vitals/series",
	"vitals/starved",
	"vitals/supervise",
	"vitals/throttle",
}

// forbidden are imports that a pure package may not have, with the reason.
var forbidden = map[string]string{
	"os": "files and processes belong to the shells", "os/exec": "processes belong to the shells",
	"os/signal": "signals belong to cmd", "net": "sockets belong to the shells", "net/http": "sockets belong to the shells",
	"log": "the core returns notes", "log/slog": "the core returns notes",
	"sync/atomic": "one goroutine owns a machine", "context": "the core never blocks", "math/rand": "decisions are reproducible",
	"math/rand/v2": "decisions are reproducible", "crypto/rand": "decisions are reproducible", "syscall": "no I/O in the core",
	"runtime": "no dependence on the machine", "golang.org/x/sys/unix": "no I/O in the core",
}

// clock are calls of package time that read or wait for the real clock.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}

// order lists the top-level folders, lowest first. A package imports only from folders before its own.
var order = []string{
	"conf",            // files that are installed beside the programs
	"internal",        // I/O utilities that know nothing of clusters
	"cib",             // the configuration's vocabulary
	"api",             // structs that cross a boundary
	"access",          // may this caller do this? One answer for the sockets of all daemons
	"sched",           // the scheduler: a function of the CIB
	"vitals",          // how a node is doing, and what follows from it
	"fencing",         // what the configuration says of fencing
	"clusterfile",     // cluster.toml in terms of the CIB
	"sbd",             // the node's last guard
	"qdevice",         // the protocol between a cluster and its arbiter
	"resource-agents", // agents talk OCF, and as a rule not to the daemons
	"daemon",          // what the daemons share
	"corosyncd", "crmd", "fenced",
	"tools", "hcs", // commands are clients of the daemons
	"cmd",   // wiring
	"tests", // see everything; nothing imports them
}

// placed are packages that have the position of another folder. They are below internal only to stay out of the Go API.
var placed = map[string]string{"internal/effective": "sched", "internal/verdict": "sched",
	"internal/dbstatus": "resource-agents"}

// daemons know each other only as api structs. Their shells are put together by the daemon's own package, so that none
// imports another one that is not below it.
var daemons = []string{"corosyncd", "crmd", "fenced"}

// loops are the goroutines that do no file I/O, and take no lock that is held across it.
var loops = map[string]string{"crmd": "(*crmd.Daemon).loop", "fenced": "(*fenced.Daemon).loop"}

// loopFiles are the exceptions, with the location of their files: never the state directory, and for crmd only memory.
var loopFiles = map[string]string{
	"(*crmd.attributes).keep":     "/run",
	"(*crmd.departure).markLeft":  "/run",
	"(*crmd/started.Files).Drop":  "/run",
	"(*crmd/started.Files).Keep":  "/run",
	"internal/sysrq.End":          "/proc",
	"fenced.sbdSetting":           "/etc",
	"(*fenced/driver.Set).Choose": "agents and CA files, when devices are configured",
}

// doors are shells of a daemon that a command uses, with the reason.
var doors = map[string]string{
	"tools/agent crmd/executor":  "runs an agent by hand exactly as the cluster would",
	"hcs/cluster crmd/admission": "joins a cluster before there is a daemon",
	"hcs/adopt crmd/admission":   "makes a cluster of nodes that run another one",
}

// rule narrows what a tree of packages may import of this module.
type rule struct {
	tree   string   // package path below the module, matches itself and everything below
	may    []string // trees that it may import besides its own subtree
	reason string
}

// rules are tried in order; the first that matches a package decides. They hold besides order.
var rules = []rule{
	{"cib/cibxml", []string{"internal/charset"}, "the XML tree is the bottom"},
	{"cib/value", nil, "simple types"},
	{"internal/envfile", []string{"internal/charset"}, "a file format"},
	{"cmd/internal/startup", []string{"internal"}, "runs before a daemon exists"},
	{"hcs/internal/hostpkg", nil, "asks the package managers"},
	{"hcs/adopt/internal/host", []string{"hcs/adopt/survey", "hcs/internal/hostpkg", "internal"},
		"examines files and packages, and talks to no daemon"},
	{"cib/lrm", []string{"cib/cibxml"}, "operation history is XML and nothing else"},
	{"cib/metadata", []string{"cib/cibxml", "cib/value"}, "what agents say of themselves is XML and nothing else"},
	{"cib/schema", []string{"cib/cibxml"}, "a schema looks at XML only"},
	{"internal/effective", []string{"cib", "internal/clusteropt", "sched/isotime", "sched/pairs", "sched/report",
		"sched/rule", "sched/scalar"}, "evaluates a configuration without the scheduler's model"},
	{"sched/graph", []string{"cib"}, "the last stage's output, without its writer's inputs"},
	{"crmd/transition", []string{"cib", "api", "sched/graph", "internal/deadline"}, "runs a graph, does not make one"},
	{"crmd/controller", []string{"cib", "api", "crmd", "sched/graph", "vitals", "internal/deadline",
		"internal/effective"}, "decides, and is fed the scheduler's result"},
	{"crmd/store", []string{"cib", "api", "internal"}, "replicates a configuration, whatever it says"},
	{"resource-agents/postgres", []string{"api", "cib/cibxml", "internal", "resource-agents"}, "asks crmd a dozen times in each action, for which its commands are too slow"},
	{"resource-agents/internal/dlm", []string{"api", "internal", "resource-agents"}, "waits for cpgd, and asks fenced"},
	{"resource-agents", []string{"internal"}, "agents talk OCF, not to the daemons"},
}

// maxLines is the longest Go file, tests included. What is longer holds two concepts.
const maxLines = 400

// maxMainLines is the longest main.
const maxMainLines = 60
