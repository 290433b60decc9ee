package controller

import "fmt"

// started is what a node says of resources that it started before its crmd restarted.
func started(resources []string) (list []string) {
	for _, rsc := range resources {
		list = append(list, fmt.Sprintf(`<lrm_resource id="%[1]s" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="%[1]s_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`, rsc))
	}
	return list
}
