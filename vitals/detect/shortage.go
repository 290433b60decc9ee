package detect

import "github.com/holdfast-ha/holdfast/api"

var agentShortage = Rule{
	Name:  "agents.shortage",
	Title: "crmd lacks space, descriptors or processes to run agents",
	Doc: "Without space in the run directory, agents run but crmd cannot record them for its next start. " +
		"If it restarts during such an operation, the node is fenced. " +
		"Without file descriptors, processes or memory, agents wait, and a failure of a resource may go unnoticed.",
	Advice: []string{"Check df /run, df -i /run, /proc/sys/fs/file-nr and the number of processes (ps -eL | wc -l)."},
	look: func(l *look) []Finding {
		if l.now.Shortage == "" {
			return nil
		}
		f := Finding{Level: Warning, Summary: "agents run in a degraded mode: " + l.now.Shortage,
			Evidence: []api.Evidence{fact("error", l.now.Shortage, "")}}
		if l.now.AgentsDelayed {
			f.Code = api.AlarmAgentsDelayed
		}
		return []Finding{f}
	},
}
