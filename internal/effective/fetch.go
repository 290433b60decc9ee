package effective

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Fetch returns a view for a client that needs one section. query returns the XML at an XPath. The whole configuration
// is fetched only if the section has a reference, which may lead out of it.
func Fetch(section string, now time.Time, query func(xpath string) (string, error)) (*Config, error) {
	text, err := query("/cib/configuration/" + section)
	if err == nil && strings.Contains(text, "id-ref=") {
		text, err = query("/cib/configuration")
	}
	if err != nil {
		return nil, err
	}
	e, err := cibxml.Parse(text)
	if err != nil {
		return nil, err
	}
	if e.IsTag(section) {
		e = cibxml.New("configuration").Append(e)
	}
	return New(e, now), nil
}
