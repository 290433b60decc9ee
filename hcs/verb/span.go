package verb

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib/value"
)

// Span gives a command an option that is a length of time: 1h30m as Go writes it, or what the configuration takes,
// of which a bare number is seconds.
func Span(f *pflag.FlagSet, d *time.Duration, name, usage string) { f.Var((*span)(d), name, usage) }

type span time.Duration

func (s *span) String() string { return time.Duration(*s).String() }
func (*span) Type() string     { return "duration" }

// Set reads the option's value.
func (s *span) Set(text string) error {
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		*s = span(d)
		return nil
	}
	ms, err := value.Duration(text)
	if err != nil {
		return fmt.Errorf("%q is not a duration such as 30s, 5m or 1h", text)
	}
	*s = span(time.Duration(ms) * time.Millisecond)
	return nil
}
