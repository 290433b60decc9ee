package controller

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// answerJoins runs this line of a script:
//
//	enlisted NODE... [session=S] [unseen=RSC,...] [history=RSC,...] [deleted=RSC,...] [repeats=NAME:VALUE]
//	  [down=NODE,... [index=N]] [met=NODE]
func (w *world) answerJoins(f []string) (out []Output) {
	for _, node := range f[1:] {
		if strings.Contains(node, "=") {
			continue
		}
		answer := api.Enlisted{Node: node, Session: arg(f, "session", "s1"), Cores: 2, Mode: "negligible",
			FeatureSet: cib.FeatureSet, Fresh: arg(f, "fresh", "") != "", Unseen: started(list(arg(f, "unseen", ""))),
			History: started(list(arg(f, "history", "")))}
		for _, rsc := range list(arg(f, "deleted", "")) { // a confirmation that the node has not delivered
			answer.Unsent = append(answer.Unsent, api.OpEvent{Rsc: rsc, Op: lrm.Op{Task: "delete", CallID: -1}})
		}
		out = append(out, w.m.Step(w.now, EnlistResult{Node: node, Answer: answer, Met: parseMet(f),
			Attributes: repeated(f[1], arg(f, "repeats", "")), Down: parseDown(f)})...)
	}
	return out
}

func parseDown(words []string) DownReport {
	index, _ := strconv.ParseUint(arg(words, "index", "1"), 10, 64)
	return DownReport{Nodes: list(arg(words, "down", "")), Log: api.LogPosition{Epoch: 1, Term: 1, Index: index}}
}

// parseMet reads met=NODE, a node that was online, and met=NODE:RSC, one that has shut down and left RSC running.
func parseMet(words []string) []Met {
	node, rsc, hasLeft := strings.Cut(arg(words, "met", ""), ":")
	switch {
	case node == "":
		return nil
	case !hasLeft:
		return []Met{{Node: node, Incarnation: 2}}
	}
	return []Met{{Node: node, Incarnation: 1, LeftActive: `<lrm_resources><lrm_resource id="` + rsc + `" class="ocf" ` +
		`provider="pacemaker" type="Dummy"><lrm_rsc_op id="last" operation="start" interval="0" call-id="1" ` +
		`rc-code="0" op-status="0"/></lrm_resource></lrm_resources>`}}
}
