package pasted

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	// plainPart and htmlPart are the parts of a mail that say the same.
	plainPart = regexp.MustCompile(`(?im)^Content-Type:\s*text/plain`)
	htmlPart  = regexp.MustCompile(`(?ims)^Content-Type:\s*text/html.*?(?:^--[^\n]*$|\z)`)
	// printable shows that a mail is quoted-printable: it has escaped the equals signs.
	printable = regexp.MustCompile(`=3D["'\w]`)
	character = regexp.MustCompile(`=[0-9A-F]{2}`)
)

// mail returns the text of a mail as it was written, from the file that a mail program or an archive has of it.
func mail(text string) string {
	// The literal search spares a large file the much slower regular expression.
	if strings.Contains(strings.ToLower(text), "content-type:") && plainPart.MatchString(text) {
		text = htmlPart.ReplaceAllStringFunc(text, func(part string) string { return strings.Repeat("\n", strings.Count(part, "\n")) })
	}
	if !printable.MatchString(text) {
		return text
	}
	var b strings.Builder
	joined := 0 // lines that the mail has broken, and which are one again
	for line := range strings.Lines(text) {
		body := strings.TrimRight(line, "\r\n")
		whole, broken := strings.CutSuffix(body, "=")
		b.WriteString(character.ReplaceAllStringFunc(whole, func(code string) string {
			c, _ := strconv.ParseUint(code[1:], 16, 8)
			return string([]byte{byte(c)})
		}))
		if broken && body != line {
			joined++
			continue
		}
		b.WriteString(line[len(body):] + strings.Repeat("\n", joined))
		joined = 0
	}
	return b.String()
}
