package api

// URL parameters of PathCIB that make a query cheaper. Each takes the value 1. An older crmd ignores them, so a client
// must also accept the plain CIBReply.
const (
	// CIBParamRaw asks for CIBReply.XML without indentation, and after the JSON instead of in it. Escaping and
	// scanning a large CIB as a JSON string costs more than parsing it.
	CIBParamRaw = "raw"
	// CIBParamNoHistory omits the nodes' operation history (<lrm>), which is most of a large CIB.
	CIBParamNoHistory = "no-history"
)

// CIBParamWait is a URL parameter of PathCIB: how many milliseconds a write may wait for a fence or a DC.
const CIBParamWait = "wait-ms"
