package mesh

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// alertExpired is TLS's alert for a certificate that has expired or is not valid yet.
const alertExpired = tls.AlertError(45)

// ClockProblem says why connections to a node fail because of a clock or a certificate's dates, "" if they do not.
func (d *Dialer) ClockProblem(node string) string {
	problem, _ := d.clockProblems.Load(node)
	text, _ := problem.(string)
	return text
}

// noteClock records what the result of a handshake or a read says about clocks, and adds that to the error.
func (d *Dialer) noteClock(node string, err error) error {
	if err == nil {
		d.clockProblems.Delete(node)
		return nil
	}
	var invalid x509.CertificateInvalidError
	var remote *net.OpError
	var text string
	switch id := d.self.Identity(); {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		text = fmt.Sprintf("the certificate of %s is not valid by the clock of %s, which shows %s", node, id.Name,
			id.Now().UTC().Format(time.DateOnly))
	case errors.As(err, &remote) && remote.Err.Error() == alertExpired.Error(): // its type is not exported
		text = fmt.Sprintf("the clock of %s is before the start or after the end of the certificate of %s",
			node, id.Name)
	default:
		return err
	}
	d.clockProblems.Store(node, text)
	return fmt.Errorf("%s: %w", text, err)
}

// clockConn watches reads, because in TLS 1.3 the server rejects a certificate after the client's handshake has ended.
type clockConn struct {
	net.Conn
	dialer *Dialer
	node   string
}

func (c clockConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, c.dialer.noteClock(c.node, err)
}
