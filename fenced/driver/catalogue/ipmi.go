package catalogue

import (
	"slices"

	"github.com/holdfast-ha/holdfast/fenced/driver/param"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

var names = fencekind.IPMI.Agents()

// IPMINames are the names of the agents that the IPMI driver serves.
func IPMINames() []string { return slices.Clone(names) }

// IPMI are the agents that the IPMI driver serves.
func IPMI() []*param.Agent {
	var list []*param.Agent
	for _, name := range names {
		list = append(list, ipmi(name))
	}
	return list
}

func ipmi(name string) *param.Agent {
	powerWait, lanplus := "2", "" // the defaults of the external agents
	switch name {
	case "fence_ilo3":
		powerWait, lanplus = "4", "1"
	case "fence_ilo4", "fence_ilo5", "fence_ipmilanplus":
		lanplus = "1"
	}
	common := param.Fencing()
	common[slices.IndexFunc(common, func(s param.Spec) bool { return s.Name == "power_wait" })].Default = powerWait
	return &param.Agent{
		Name: name, Short: "Power fencing with IPMI over LAN",
		Actions: param.Power(), Split: true, Proves: true, Notice: cardNotice,
		Long: "Powers a machine off and on through its BMC, with IPMI over LAN (RMCP+). Off is confirmed when the " +
			"BMC has reported it twice. A BMC shares its machine's power supply, so add a second fencing level for " +
			"a total power loss.",
		Params: append(common,
			param.Spec{Name: "ip", Old: "ipaddr", Kind: param.String, Text: "Address or host name of the BMC"},
			param.Spec{Name: "ipport", Kind: param.Integer, Default: "623", Text: "UDP port of the BMC"},
			param.Spec{Name: "username", Old: "login", Kind: param.String, Text: "User of the BMC"},
			param.Spec{Name: "password", Old: "passwd", Kind: param.String, Text: "Password"},
			param.Spec{Name: "password_script", Old: "passwd_script", Kind: param.String, Text: "Program that prints the password"},
			param.Spec{Name: "cipher", Kind: param.Integer, Text: "Cipher suite (default: 17, or 3 if the BMC " +
				"rejects that)"},
			param.Spec{Name: "privlvl", Kind: param.Select, Default: "administrator", Options: []string{"callback", "user", "operator", "administrator"}, Text: "Privilege level of the session"},
			param.Spec{Name: "lanplus", Kind: param.Boolean, Default: lanplus, Text: "true selects IPMI 2.0, false " +
				"IPMI 1.5, whose password protection is weak (unset: 2.0, or 1.5 if the BMC accepts nothing else)"},
			param.Spec{Name: "auth", Kind: param.Select, Options: []string{"md5", "password", "none"},
				Text: "Ignored: " +
					"the BMC's offer is used"},
			param.Spec{Name: "method", Kind: param.Select, Default: "onoff", Options: []string{"onoff", "cycle"},
				Text: "Ignored: " +
					"a power cycle cannot be confirmed, so off and on are used"},
			param.Spec{Name: "hexadecimal_kg", Kind: param.String, Text: "The BMC key (Kg) in hexadecimal, if it " +
				"has one"},
			param.Spec{Name: "target", Kind: param.String, Text: "Not supported: use the external agent (driver=legacy)"},
			param.Plug(false, "Ignored unless port_as_ip is set"),
			param.Spec{Name: "port_as_ip", Kind: param.Boolean, Default: "0", Text: "Use the plug as the BMC's " +
				"address"},
			param.Spec{Name: "ipmitool_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "ipmitool_timeout", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "use_sudo", Old: "sudo", Kind: param.Boolean, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "sudo_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
		),
	}
}
