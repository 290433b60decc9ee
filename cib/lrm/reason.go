package lrm

import (
	"strings"
	"unicode"
)

// SameWording reports whether two exit reasons differ in their numbers at most.
func SameWording(a, b string) bool {
	dropDigit := func(r rune) rune {
		if unicode.IsDigit(r) {
			return -1
		}
		return r
	}
	return strings.Map(dropDigit, a) == strings.Map(dropDigit, b)
}
