package outline

import "testing"

func TestFileDiff_AnEmptyListIsAChange(t *testing.T) {
	got := FileDiff("", "[throttle]\ninputs = []\n")
	if len(got) != 1 || got[0].Key != "throttle.inputs" || got[0].New != "[]" {
		t.Errorf("got %+v", got)
	}
}
