package catalogue

import (
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
)

// Redfish is the agent that the Redfish driver serves.
func Redfish() *param.Agent {
	return &param.Agent{
		Name: "fence_redfish", Short: "Power fencing with Redfish",
		Actions: param.Power(), Split: true, Proves: true, Notice: cardNotice,
		Long: "Powers a machine off and on through its BMC, with Redfish over HTTPS. Off is confirmed when the BMC " +
			"has reported it twice. A BMC shares its machine's power supply, so add a second fencing level for a " +
			"total power loss.",
		Params: append(param.Fencing(),
			param.Spec{Name: "ip", Old: "ipaddr", Kind: param.String, Text: "Address or host name of the BMC"},
			param.Spec{Name: "ipport", Kind: param.Integer, Default: "443", Text: "TCP port of the BMC"},
			param.Spec{Name: "username", Old: "login", Kind: param.String, Required: true, Text: "User of the BMC"},
			param.Spec{Name: "password", Old: "passwd", Kind: param.String, Text: "Password"},
			param.Spec{Name: "password_script", Old: "passwd_script", Kind: param.String, Text: "Program that prints the password"},
			param.Spec{Name: "redfish_uri", Old: "redfish-uri", Kind: param.String, Default: "/redfish/v1",
				Text: "Base " +
					"URI of the Redfish service"},
			param.Spec{Name: "systems_uri", Old: "systems-uri", Kind: param.String, Text: "The system, such as /redfish/v1/Systems/System.Embedded.1 (default: the only one, or the one that the plug names)"},
			param.Plug(false, "Id, name, host name, serial number or UUID of the system, if the BMC has several"),
			param.Spec{Name: "port_as_ip", Kind: param.Boolean, Default: "0", Text: "Use the plug as the BMC's " +
				"address"},
			param.Spec{Name: "off_type", Kind: param.Select, Default: "ForceOff", Options: []string{"ForceOff",
				"GracefulShutdown", "PushPowerButton"}, Text: "Reset " +
				"type for powering off; anything but ForceOff depends on the operating system"},
			param.Spec{Name: "ssl", Kind: param.Boolean, Default: "1", Text: "Ignored: HTTPS is always used"},
			param.Spec{Name: "ssl_secure", Kind: param.Boolean, Text: "Ignored: certificates are always checked " +
				"unless ssl_insecure is set"},
			param.Spec{Name: "ssl_fingerprint", Kind: param.String, Text: "SHA-256 fingerprint of the BMC's " +
				"certificate; no other certificate is then accepted"},
			param.Spec{Name: "ssl_ca", Kind: param.String, Text: "File with the CA certificate that signed the " +
				"BMC's certificate"},
			param.Spec{Name: "ssl_insecure", Kind: param.Boolean, Default: "0", Text: "Accept any certificate: " +
				"anybody who can impersonate the BMC learns its password"},
			param.Spec{Name: "gnutlscli_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
		),
	}
}
