// The programs that run in pods.
package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

type apiCall = func(method, path string, body io.Reader) ([]byte, error)

// inClusterClient reads the CA once and the token for every request, as client-go does.
// It keeps no connection open, because an old connection would hide an outdated CA.
func inClusterClient(dir string) (ca []byte, call apiCall) {
	ca = must(os.ReadFile(dir + "/ca.crt"))
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: certPool(ca)}}
	client := &http.Client{Timeout: 5 * time.Second, Transport: transport}
	return ca, func(method, path string, body io.Reader) ([]byte, error) {
		token, err := os.ReadFile(dir + "/token")
		if err != nil {
			return nil, err
		}
		request := must(http.NewRequest(method, "https://"+net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), "443")+path, body))
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set("Authorization", "Bearer "+string(token))
		return send(client, request)
	}
}

// handleClientQueries adds the paths /try, which queries the API now, and /ca, which returns the CA that the client trusts.
func handleClientQueries(ca []byte, call apiCall) {
	http.HandleFunc("/ca", func(w http.ResponseWriter, _ *http.Request) { w.Write(ca) })
	http.HandleFunc("/try", func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < 12; i++ { // often enough to reach every API server behind the Service
			if _, err := call("GET", "/api", nil); err != nil {
				fmt.Fprintln(w, err)
				return
			}
		}
		fmt.Fprintln(w, "ok")
	})
}

// runClient queries the API every two seconds and logs failures. It listens on port 8080.
func runClient(dir string) {
	ca, call := inClusterClient(dir)
	handleClientQueries(ca, call)
	go http.ListenAndServe(":8080", nil)
	for range time.Tick(2 * time.Second) {
		if _, err := call("GET", "/api", nil); err != nil {
			log.Print(err)
		}
	}
}

const resourceList = `{"kind":"APIResourceList","apiVersion":"v1","groupVersion":"rig.example/v1",
"resources":[{"name":"things","singularName":"thing","kind":"Thing","verbs":["get"]}]}`

// runAggregatedAPI gets the front proxy's CA from the API and serves a self-signed certificate, as metrics-server does.
func runAggregatedAPI() {
	authenticate := frontProxyAuthenticator()
	http.HandleFunc("/apis/rig.example/v1", func(w http.ResponseWriter, r *http.Request) {
		if err := authenticate(r); err != nil {
			log.Print(err)
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintln(w, resourceList)
	})
	serving := selfSigned("aggregated", time.Now().AddDate(1, 0, 0))
	config := &tls.Config{Certificates: []tls.Certificate{serving}, ClientAuth: tls.RequestClientCert}
	server := http.Server{Addr: ":8443", TLSConfig: config}
	log.Fatal(server.ListenAndServeTLS("", ""))
}

// frontProxyAuthenticator returns a function that accepts only requests from the front proxy.
// It waits for the CA, because k8s.io/apiserver does not listen before it has read it.
func frontProxyAuthenticator() func(*http.Request) error {
	var trusted atomic.Pointer[x509.CertPool]
	go followFrontProxyCA(&trusted)
	for trusted.Load() == nil {
		time.Sleep(100 * time.Millisecond)
	}
	return func(r *http.Request) error {
		chain := r.TLS.PeerCertificates
		if len(chain) == 0 {
			return errors.New("no client certificate")
		}
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: trusted.Load(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		return err
	}
}

func followFrontProxyCA(trusted *atomic.Pointer[x509.CertPool]) {
	_, call := inClusterClient(serviceAccount)
	for ; ; time.Sleep(3 * time.Second) {
		var configMap struct{ Data map[string]string }
		if body, err := call("GET", "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication", nil); err != nil {
			log.Print(err)
		} else if json.Unmarshal(body, &configMap) == nil {
			trusted.Store(certPool([]byte(configMap.Data["requestheader-client-ca-file"])))
		}
	}
}

// selfSigned generates a certificate with a lifetime of one year.
func selfSigned(name string, notAfter time.Time) tls.Certificate {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()),
		Subject:      pkix.Name{CommonName: name},
		DNSNames:     []string{name},
		NotBefore:    notAfter.AddDate(-1, 0, 0).Add(-time.Hour),
		NotAfter:     notAfter,
	}
	der := must(x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}
