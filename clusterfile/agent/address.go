package agent

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

var (
	// what was meant as an IPv4 address: with letters in place of digits, or with a comma or two dots in place of one
	almostQuad  = pattern(`^[0-9oOlI]{1,4}(\.[0-9oOlI]{1,4}){3}$`)
	brokenQuad  = pattern(`^[0-9]{1,3}([.,]+[0-9]{1,3}){3}$`)
	almostMAC   = pattern(`^([0-9a-fA-FoOlI]{2}[:-]){5}[0-9a-fA-FoOlI]{2}$`)
	wrongPrefix = pattern(`^(3[3-9]|[4-9][0-9]|[0-9]*[oOlI][0-9oOlI]*|[0-9]+[a-zA-Z])$`)
	maskName    = pattern(`^(cidr_)?netmask$`)
	addressName = pattern(`(?i)(^|_)(ip|ipaddr|ipaddress|ips|address|addr|host|hosts|host_list|gateway|server|listen|listen_address|source|destination|clientspec|broadcast)($|_)`)
)

// wrongAddress finds what was meant as an address and is none. Only the name of a parameter tells whether numbers with dots are an
// address or a version.
func wrongAddress(name, text string) string {
	named := addressName().MatchString(name)
	if _, err := netip.ParseAddr(text); named && err != nil && brokenQuad().MatchString(text) && strings.Contains(text, ".") {
		return fmt.Sprintf("is %q, which is not an IPv4 address", text)
	}
	if almostMAC().MatchString(text) && strings.ContainsAny(text, "oOlI") {
		return fmt.Sprintf("is %q, which is not a valid MAC address: it has a letter in place of a digit", text)
	}
	if maskName().MatchString(name) && !isMask(strings.TrimSpace(text)) {
		return fmt.Sprintf("is %q, which is not a netmask; use a form such as 24 or 255.255.255.0", text)
	}
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,;", r) }) {
		if _, rest, ok := strings.Cut(word, "://"); ok {
			word = rest
		}
		address, length, _ := strings.Cut(word, "/")
		address, port, _ := strings.Cut(address, ":")
		ip, err := netip.ParseAddr(address)
		switch {
		case err != nil && almostQuad().MatchString(address) && (named || mixed(address)):
			return fmt.Sprintf("is %q, but %s is not an IPv4 address", text, address)
		case err == nil && almostNumber().MatchString(port) && mixed(port):
			return fmt.Sprintf("is %q, but %s is not a port number", text, port)
		case named && err == nil && ip.Is4() && wrongPrefix().MatchString(length):
			return fmt.Sprintf("is %q, but an IPv4 prefix length must be a number up to 32", text)
		}
	}
	return ""
}

func isMask(text string) bool {
	n, err := strconv.Atoi(text)
	_, dotted := netip.ParseAddr(text)
	return err == nil && n >= 0 && n <= 128 || dotted == nil
}

// mixed reports whether a text has digits and also letters that look like them.
func mixed(text string) bool {
	return strings.ContainsAny(text, "oOlI") && strings.ContainsAny(text, "0123456789")
}
