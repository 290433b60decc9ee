package policy

// Wanted starts an on-demand daemon. It is restarted like the others until it exits with status 0.
type Wanted struct{ Name string }

func (Wanted) input() {}

func (c *child) isIdle() bool { return c.OnDemand && !c.wanted }

func (c *child) delaysReadiness() bool { return !c.ready && !c.OnDemand }
