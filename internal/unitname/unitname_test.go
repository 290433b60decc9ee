package unitname

import "testing"

func TestNames(t *testing.T) {
	for name, want := range map[string][2]string{
		"nginx":               {"nginx.service", "nginx.service"},
		"php8.2-fpm":          {"php8.2-fpm.service", "php8.2-fpm.service"},
		"srv.mount":           {"srv.mount", "srv.mount"},
		"postgresql@9.6-main": {"postgresql@9.6-main.service", "postgresql@.service"},
		"backup@db.timer":     {"backup@db.timer", "backup@.timer"},
	} {
		if got := [2]string{Complete(name), Template(name)}; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
