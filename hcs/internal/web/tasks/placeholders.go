package tasks

import (
	"context"
	"crypto/sha256"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/BurntSushi/toml"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

var (
	// tomlToken matches a comment, or a string with the key before it if there is one.
	tomlToken = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`#.*|((?:([\w-]+)|"([^"\\\n]*)"|'([^'\n]*)')[ \t]*=[ \t]*)?` +
			`("""(?s:\\.|[^\\])*?"{3,5}|'''(?s:.)*?'{3,5}|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|\b\d[\w.]*)`)
	})
	xmlValue = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(\bvalue=\\?")([^"]*?)(\\?")`)
	})
	// placeholder matches a number with the quotes that may belong to it.
	placeholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"?\(secret:(\d+)\)"?`) })
)

// maskedFile is a cluster file with numbered placeholders. Unlike outline.Secrets.HideFile it keeps comments and
// layout, and the secrets can be put back after an edit.
type maskedFile struct {
	text      string
	originals []original
}

// original is the text that a placeholder stands for. A whole value includes its quotes.
type original struct {
	text  string
	whole bool
}

func (m *maskedFile) number(text string, whole bool) string {
	m.originals = append(m.originals, original{text, whole})
	return fmt.Sprintf("(secret:%d)", len(m.originals))
}

func (x *secrets) maskFile(text string) (*maskedFile, error) {
	m, names := &maskedFile{}, x.WithFile(text)
	m.text = tomlToken().ReplaceAllStringFunc(text, func(token string) string {
		parts := tomlToken().FindStringSubmatch(token)
		assignment, key, value := parts[1], parts[2]+parts[3]+parts[4], parts[5]
		switch {
		case token[0] == '#':
			return x.redactor.Replace(token, func(secret string) string { return m.number(secret, false) })
		case key != "" && names.Has(key) && x.isSecretLiteral(value):
			return assignment + `"` + m.number(value, true) + `"`
		}
		masked := m.maskEmbedded(xmlValue().ReplaceAllStringFunc(value, func(attribute string) string {
			parts := xmlValue().FindStringSubmatch(attribute)
			if !x.isSecretValue(html.UnescapeString(parts[2])) {
				return attribute
			}
			return parts[1] + m.number(parts[2], false) + parts[3]
		}))
		if strings.ContainsAny(value, `\&`) && x.isLeaking(names, "v = "+masked) { // an escape has misled the patterns
			masked = `"` + m.number(value, true) + `"`
		}
		return assignment + masked
	})
	if x.isLeaking(names, m.text) {
		return nil, session.Fail(api.CodeSoftware, "cannot hide the secrets of the cluster file; use hcs config export")
	}
	return m, nil
}

// isLeaking has a TOML parser check a masked text: whatever it still takes for a secret must be a placeholder.
func (x *secrets) isLeaking(names outline.Secrets, text string) bool {
	_, left, err := names.HideFile(text)
	return err != nil ||
		slices.ContainsFunc(left, func(v string) bool { return !placeholder().MatchString(v) && x.isSecretValue(v) })
}

// maskEmbedded hides a secret inside a longer text, such as a connection string.
func (m *maskedFile) maskEmbedded(text string) string {
	return redact.Embedded(text, func(secret string) string {
		if placeholder().MatchString(secret) {
			return secret
		}
		return m.number(secret, false)
	})
}

func (x *secrets) isSecretValue(value string) bool {
	return value != redact.Placeholder && slices.Contains(x.all, value)
}

// isSecretLiteral tells a password from a setting that only has such a name, like totem.token.
func (x *secrets) isSecretLiteral(literal string) bool {
	var decoded struct{ V string }
	if _, err := toml.Decode("V = "+literal, &decoded); err != nil {
		decoded.V = literal // a number
	}
	return x.isSecretValue(decoded.V)
}

// restoreSecrets replaces the placeholders in an edited text.
func (m *maskedFile) restoreSecrets(edited string) (restored string, err error) {
	restored = placeholder().ReplaceAllStringFunc(edited, func(match string) string {
		bare := strings.Trim(match, `"`)
		n, _ := strconv.Atoi(placeholder().FindStringSubmatch(match)[1]) // too many digits are no placeholder either
		switch {
		case n < 1 || n > len(m.originals):
			err = session.Fail(api.CodeConfig, "invalid placeholder %s: the cluster file has no such secret", bare)
		case !m.originals[n-1].whole:
			return strings.Replace(match, bare, m.originals[n-1].text, 1)
		case match == `"`+bare+`"`:
			return m.originals[n-1].text
		default:
			err = session.Fail(api.CodeConfig, "invalid placeholder %s: keep it alone between double quotes", bare)
		}
		return match
	})
	return restored, err
}

// hashText identifies a text that has no secrets.
func hashText(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }

// checksumLine ends an export. It is computed over the secrets too, so it would let a reader test guesses.
var checksumLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\n*# Exported by hcs, checksum [0-9a-f]+\s*\z`)
})

func (h *helper) exportMasked(ctx context.Context) (*maskedFile, error) {
	exported, err := readJSON[protocol.Config](ctx, h, "config", "export")
	if err != nil {
		return nil, err
	}
	return h.secrets.maskFile(checksumLine().ReplaceAllString(exported.Text, "\n"))
}

func (h *helper) readConfig(ctx context.Context) (protocol.Config, error) {
	m, err := h.exportMasked(ctx)
	if err != nil {
		return protocol.Config{}, err
	}
	return protocol.Config{Text: m.text, Base: hashText(m.text)}, nil
}

// restoreFile returns the cluster file that an edit stands for.
func (h *helper) restoreFile(ctx context.Context, a protocol.Action) (string, error) {
	text := a.Text
	if a.Base == "" && placeholder().MatchString(text) {
		return "", session.Fail(api.CodeUsage, "invalid action: a text with placeholders needs the base it came with")
	}
	if a.Base != "" {
		m, err := h.exportMasked(ctx)
		if err != nil {
			return "", err
		}
		if hashText(m.text) != a.Base {
			return "", session.Fail(api.CodeOld, "cannot use the edited file: the configuration has changed since it "+
				"was loaded. Copy your changes, and load it again")
		}
		if text, err = m.restoreSecrets(text); err != nil {
			return "", err
		}
	}
	_, added, _ := h.secrets.WithFile(text).HideFile(text) // hcs reports an invalid file
	h.secrets.add(added)
	return text, nil
}
