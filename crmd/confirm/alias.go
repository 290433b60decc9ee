package confirm

import "github.com/holdfast-ha/holdfast/vitals/starved"

// The settings of the machine are defined in vitals/starved. These aliases keep older programs compiling.
type (
	Config     = starved.Config
	Thresholds = starved.Thresholds
)

// Default returns starved.Default().
func Default() Config { return starved.Default() }
