package growth

import (
	"strings"
)

// Files that the commands read in their working directory. CIB_file must name CIBFile.
const (
	EmptyCIBFile = "empty.xml"    // the CIB without a status section
	CIBFile      = "cib.xml"      // the CIB with all resources started; commands may change it
	ClusterFile  = "cluster.toml" // the output of Export
)

// Command is a command line without quotes.
type Command struct{ Name, Line string }

// Args returns the program name and its arguments.
func (c Command) Args() []string { return strings.Fields(c.Line) }

const hcs = "hcs --cib " + CIBFile + " "

var (
	// Start runs the scheduler on EmptyCIBFile and writes CIBFile.
	Start = Command{"scheduler", "crm_simulate -x " + EmptyCIBFile + " -u n1 -u n2 -u n3 -S -O " + CIBFile}
	// Export prints the text of ClusterFile.
	Export = Command{"export", hcs + "config export"}
)

// Commands are measured after Start and Export, in this order.
var Commands = []Command{
	{"plan", hcs + "plan " + ClusterFile},
	{"import", "hcs cluster import " + EmptyCIBFile},
	{"status", hcs + "status"},
	{"explain", hcs + "explain r11"},
	{"simulate", hcs + "simulate n1"},
	{"crm_mon", "crm_mon -1"},
	{"cibadmin", "cibadmin --query"},
	{"create", hcs + "resource create extra ocf:pacemaker:Dummy --force"},
	{"constraint", hcs + "constraint order r1 then extra"},
	{"move", hcs + "resource move r2 n2"},
	{"disable", hcs + "resource disable r11"},
	{"enable", hcs + "resource enable r11"},
	{"delete", hcs + "resource delete extra"},
}
