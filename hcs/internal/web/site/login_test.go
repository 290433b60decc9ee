package site

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestReadSecret_AcceptsTheCookieOfAnEarlierVersion(t *testing.T) {
	s := &server{cookie: nameCookie("cluster lab", true), formerCookie: nameCookie("n1", true)}
	r := httptest.NewRequest("GET", "/", nil)
	r.AddCookie(&http.Cookie{Name: "__Host-holdfast-676b8bb8", Value: "OLD"})
	if got := s.readSecret(r); got != "OLD" {
		t.Errorf("got %q", got)
	}
	r.AddCookie(&http.Cookie{Name: s.cookie, Value: "NEW"})
	if got := s.readSecret(r); got != "NEW" {
		t.Errorf("with both cookies: got %q", got)
	}
}
