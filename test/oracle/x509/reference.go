// Reads one case per line, and prints what Go's crypto/x509 makes of it. troupe.ts produces the same fields.
package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log"
	"net"
	"os"
	"slices"
	"time"
)

type input struct {
	Sent, Roots [][]byte
	Request     []byte
	Host        string
	Now         int64
}

type fields = map[string]any

type outcome struct {
	Parsed             []fields `json:"parsed"`
	Refusal            string   `json:"refusal,omitempty"`
	HasIrregularRanges bool     `json:"hasIrregularRanges"`
}

func main() {
	for decoder, encoder := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); decoder.More(); {
		var in input
		if err := decoder.Decode(&in); err != nil {
			log.Fatal(err)
		}
		check := checkChain
		if in.Request != nil {
			check = checkRequest
		}
		var out outcome
		if err := check(in, &out); err != nil {
			out.Refusal = err.Error()
		}
		if err := encoder.Encode(out); err != nil {
			log.Fatal(err)
		}
	}
}

func checkRequest(in input, out *outcome) error {
	r, err := x509.ParseCertificateRequest(in.Request)
	if err != nil {
		out.Parsed = []fields{nil}
		return err
	}
	out.Parsed = []fields{identity(r.Subject, r.DNSNames, r.EmailAddresses, r.IPAddresses, len(r.URIs))}
	return r.CheckSignature()
}

func checkChain(in input, out *outcome) error {
	sent, err := parseAll(in.Sent, out)
	// As in a CA bundle, a root that does not parse is skipped.
	roots, _ := parseAll(in.Roots, out)
	if err != nil {
		return err
	}
	if !suitsHandshake(sent) {
		return errors.New("tls: unusable public key")
	}
	options := x509.VerifyOptions{Roots: pool(roots), Intermediates: pool(sent[1:]), DNSName: in.Host, CurrentTime: time.UnixMilli(in.Now)}
	if in.Host == "" {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	_, err = sent[0].Verify(options)
	return err
}

func parseAll(all [][]byte, out *outcome) (parsed []*x509.Certificate, failure error) {
	for _, der := range all {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			out.Parsed, failure = append(out.Parsed, nil), err
			continue
		}
		shown := identity(c.Subject, c.DNSNames, c.EmailAddresses, c.IPAddresses, len(c.URIs))
		shown["notBefore"], shown["notAfter"], shown["isAuthority"] = c.NotBefore.UnixMilli(), c.NotAfter.UnixMilli(), c.IsCA
		out.Parsed, parsed = append(out.Parsed, shown), append(parsed, c)
		out.HasIrregularRanges = out.HasIrregularRanges || areIrregular(c.PermittedIPRanges) || areIrregular(c.ExcludedIPRanges)
	}
	return parsed, failure
}

func identity(subject pkix.Name, dnsNames, emailAddresses []string, ips []net.IP, uriCount int) fields {
	uids, ipAddresses := []string{}, []string{}
	for _, attribute := range subject.Names {
		if uid, isString := attribute.Value.(string); isString && attribute.Type.String() == "1.3.6.1.4.1.57683.2" {
			uids = append(uids, uid)
		}
	}
	for _, ip := range ips {
		ipAddresses = append(ipAddresses, hex.EncodeToString(ip))
	}
	list := func(items []string) []string { return append([]string{}, items...) }
	return fields{
		"commonName": subject.CommonName, "organizations": list(subject.Organization), "uids": uids,
		"dnsNames": list(dnsNames), "emailAddresses": list(emailAddresses), "ipAddresses": ipAddresses, "uriCount": uriCount,
	}
}

// suitsHandshake reports whether crypto/tls would accept the certificates' keys. It restates the rules, because no handshake happens here.
func suitsHandshake(sent []*x509.Certificate) bool {
	for _, c := range sent {
		if key, isRSA := c.PublicKey.(*rsa.PublicKey); isRSA && key.N.BitLen() > 8192 {
			return false
		}
	}
	switch key := sent[0].PublicKey.(type) {
	case *rsa.PublicKey:
		// The empty signature never verifies. ErrVerification shows that the key is usable, and any other error shows that it is not.
		return rsa.VerifyPKCS1v15(key, 0, []byte{1}, nil) == rsa.ErrVerification
	case *ecdsa.PublicKey, ed25519.PublicKey:
		return true
	}
	return false
}

func pool(certificates []*x509.Certificate) *x509.CertPool {
	all := x509.NewCertPool()
	for _, c := range certificates {
		all.AddCert(c)
	}
	return all
}

// areIrregular reports whether there are several ranges, and at least one has bits outside its mask or is IPv4 mapped into IPv6.
func areIrregular(ranges []*net.IPNet) bool {
	return len(ranges) > 1 && slices.ContainsFunc(ranges, func(r *net.IPNet) bool {
		return !bytes.Equal(r.IP, r.IP.Mask(r.Mask)) || len(r.IP) == net.IPv6len && r.IP.To4() != nil
	})
}
