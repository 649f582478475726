// A simulator of tke-platform-api: an aggregated API server that stores its objects in etcd.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

const (
	platformVersion = "platform.tkestack.io/v1"
	platformAddress = ":9443"
	loopbackName    = "apiserver-loopback-client"
)

// apiError is a failure that the client receives as a Status object.
type apiError struct {
	code            int
	reason, message string
}

func (err apiError) Error() string { return err.message }

// loopback is the certificate that k8s.io/apiserver generates at start for requests to itself, and never renews.
type loopback struct {
	certificate atomic.Pointer[tls.Certificate]
}

func (l *loopback) generate(notAfter time.Time) {
	certificate := selfSigned(loopbackName, notAfter)
	l.certificate.Store(&certificate)
}

// request connects to this server and verifies the loopback certificate.
func (l *loopback) request() error {
	roots := x509.NewCertPool()
	roots.AddCert(must(x509.ParseCertificate(l.certificate.Load().Certificate[0])))
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: loopbackName}}
	_, err := send(&http.Client{Transport: transport}, must(http.NewRequest("GET", "https://127.0.0.1"+platformAddress+"/livez", nil)))
	return err
}

// runPlatformAPI serves ClusterCredentials on port 9443. /healthz fails while etcd rejects the client.
// On port 8080, /expire-loopback makes the loopback certificate expire.
func runPlatformAPI(etcd etcdClient) {
	var self loopback
	self.generate(time.Now().AddDate(1, 0, 0))
	http.HandleFunc("/expire-loopback", func(http.ResponseWriter, *http.Request) { self.generate(time.Now().Add(-time.Hour)) })
	go http.ListenAndServe(":8080", nil)

	authenticate := frontProxyAuthenticator()
	route := func(r *http.Request) (object, error) {
		if err := authenticate(r); err != nil {
			return nil, apiError{http.StatusUnauthorized, "Unauthorized", err.Error()}
		}
		path := strings.TrimPrefix(r.URL.Path, "/apis/"+platformVersion)
		if path == "" {
			return platformDiscovery(), nil
		}
		resource, name, _ := strings.Cut(path[1:], "/")
		if resource != "clustercredentials" {
			return nil, apiError{http.StatusNotFound, "NotFound", "the server could not find the requested resource"}
		}
		if err := self.request(); err != nil {
			return nil, err
		}
		return credentialStore{etcd}.handle(r, name)
	}
	mux := http.NewServeMux()
	mux.Handle("/healthz", etcd)
	mux.HandleFunc("/livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.Handle("/apis/"+platformVersion, jsonHandler(route))
	mux.Handle("/apis/"+platformVersion+"/", jsonHandler(route))

	serving := selfSigned("tke-platform-api", time.Now().AddDate(1, 0, 0))
	config := &tls.Config{ClientAuth: tls.RequestClientCert, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if hello.ServerName == loopbackName {
			return self.certificate.Load(), nil
		}
		return &serving, nil
	}}
	server := http.Server{Addr: platformAddress, Handler: mux, TLSConfig: config}
	log.Fatal(server.ListenAndServeTLS("", ""))
}

func platformDiscovery() object {
	return object{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": platformVersion, "resources": []object{{
		"name": "clustercredentials", "singularName": "clustercredential", "kind": "ClusterCredential",
		"namespaced": false, "verbs": []string{"create", "get", "list", "patch"},
	}}}
}

func jsonHandler(handle func(*http.Request) (object, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := handle(r)
		w.Header().Set("Content-Type", "application/json")
		if err != nil {
			log.Print(err)
			failure, ok := err.(apiError)
			if !ok {
				failure = apiError{http.StatusInternalServerError, "InternalError", "Internal error occurred: " + err.Error()}
			}
			w.WriteHeader(failure.code)
			body = object{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": failure.code, "reason": failure.reason, "message": failure.message}
		} else if r.Method == "POST" {
			w.WriteHeader(http.StatusCreated)
		}
		json.NewEncoder(w).Encode(body)
	}
}
