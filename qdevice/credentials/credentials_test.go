package credentials

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"testing"
	"time"
)

func TestVerify_NeedsTheCAButNoCorrectClock(t *testing.T) {
	create := func(start time.Time) *x509.Certificate {
		public, key, _ := ed25519.GenerateKey(nil)
		c := template("server")
		c.NotBefore, c.NotAfter = start, start.AddDate(1, 0, 0)
		der, err := x509.CreateCertificate(rand.Reader, c, c, public, key)
		if err == nil {
			c, err = x509.ParseCertificate(der)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	for _, years := range []int{-10, 0, 10} {
		start := time.Now().AddDate(years, 0, -1)
		chain := []*x509.Certificate{create(start)}
		if expired, err := verify(chain, chain[0], "server"); err != nil || expired != (years < 0) {
			t.Errorf("%d years ahead: expired %t, %v", years, expired, err)
		}
		if _, err := verify(chain, create(start), "server"); err == nil {
			t.Errorf("%d years ahead: accepted another CA's certificate", years)
		}
	}
}
