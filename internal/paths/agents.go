package paths

// FallbackAgents has ocf:pacemaker:remote for nodes whose OCF root lacks it. The package holdfast cannot put the file
// there, because it may be installed beside Pacemaker.
const FallbackAgents = "/usr/lib/holdfast/resource.d"
