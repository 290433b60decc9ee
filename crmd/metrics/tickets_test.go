package metrics

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/exposition"
)

func TestAddTickets(t *testing.T) {
	doc, err := cibxml.Parse(`<cib><configuration><constraints><rsc_ticket id="c" ticket="new"/></constraints>
		</configuration><status><tickets><ticket_state id="here" granted="true" owner="1" expires="1600"/>
		<ticket_state id="there" granted="false" owner="2" expires="1600"/></tickets></status></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	var p exposition.Page
	AddTickets(&p, doc, time.Unix(1000, 0))
	for _, want := range []string{
		`holdfast_ticket_granted{ticket="here"} 1`, `holdfast_ticket_granted{ticket="new"} 0`,
		`holdfast_ticket_state{ticket="there",state="elsewhere"} 1`,
		`holdfast_ticket_state{ticket="there",state="granted"} 0`,
		`holdfast_ticket_lease_end_time_seconds{ticket="here"} 1600`,
	} {
		if !strings.Contains(p.Text(), want+"\n") {
			t.Errorf("%s is missing from:\n%s", want, p.Text())
		}
	}
}
