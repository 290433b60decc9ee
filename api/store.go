package api

// StoreProblem is a problem of a node's copy of the configuration.
type StoreProblem struct {
	Subject string `json:"subject"` // disk, repaired, discarded, provisional or fence-repair
	Text    string `json:"text"`
}
