// The API client for measurements from outside, and the probes of `observe`, which never retry a request.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"
)

const interval = 200 * time.Millisecond

// apiClient follows the changes of a kubeconfig. It is not safe for concurrent use.
type apiClient struct {
	kubeconfig     string
	address        string // replaces the server of the kubeconfig, unless empty
	keepConnection bool
	timeout        time.Duration

	loaded []byte
	server string
	client *http.Client
}

func (c *apiClient) reload() error {
	text, err := os.ReadFile(c.kubeconfig)
	if err != nil || bytes.Equal(text, c.loaded) {
		return err
	}
	field := func(key string) string {
		if match := regexp.MustCompile(key + `: (\S+)`).FindSubmatch(text); match != nil {
			return string(match[1])
		}
		return ""
	}
	data := func(key string) []byte {
		decoded, _ := base64.StdEncoding.DecodeString(field(key + "-data")) // X509KeyPair rejects incomplete data
		return decoded
	}
	identity, err := tls.X509KeyPair(data("client-certificate"), data("client-key"))
	if err != nil {
		return err
	}
	config := &tls.Config{RootCAs: certPool(data("certificate-authority")), Certificates: []tls.Certificate{identity}}
	transport := &http.Transport{DisableKeepAlives: !c.keepConnection, ForceAttemptHTTP2: c.keepConnection, TLSClientConfig: config}
	c.loaded, c.server, c.client = text, field("server"), &http.Client{Timeout: c.timeout, Transport: transport}
	return nil
}

func (c *apiClient) do(method, path, body string) ([]byte, error) {
	// kubeadm rewrites the file in place. While it is incomplete, the previous credentials stay in use.
	if err := c.reload(); err != nil && c.client == nil {
		log.Fatal(err)
	}
	server := c.server
	if c.address != "" {
		server = c.address
	}
	request := must(http.NewRequest(method, server+path, strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	return send(c.client, request)
}

func patchConfigMap(client *apiClient, _ *sample) error {
	_, err := client.do("PATCH", "/api/v1/namespaces/shop/configmaps/load-observer", fmt.Sprintf(`{"data":{"observer":"%d"}}`, time.Now().UnixNano()))
	return err
}

// sample is one line of the output of observe. Times are Unix milliseconds.
type sample struct {
	Probe   string `json:"probe"`
	At      int64  `json:"at"`
	OK      bool   `json:"ok"`
	Holder  string `json:"holder,omitempty"`
	Renewed int64  `json:"renewed,omitempty"`
}

// observe probes /readyz, a write and the leases of both controllers, each time on a new connection.
// /readyz is requested from the given API server, the rest through the load balancer.
func observe(ctx context.Context, kubeconfig, apiServer string) {
	probes := map[string]func(*apiClient, *sample) error{
		"ready":                   func(c *apiClient, _ *sample) error { _, err := c.do("GET", "/readyz", ""); return err },
		"write":                   patchConfigMap,
		"kube-scheduler":          readLease,
		"kube-controller-manager": readLease,
	}
	for name, probe := range probes {
		go func(name string, probe func(*apiClient, *sample) error) {
			client := &apiClient{kubeconfig: kubeconfig, timeout: 2 * time.Second}
			if name == "ready" {
				client.address = apiServer
			}
			for ; ; time.Sleep(interval) {
				result := sample{Probe: name}
				result.OK = probe(client, &result) == nil
				result.At = time.Now().UnixMilli()
				printJSON(result)
			}
		}(name, probe)
	}
	<-ctx.Done()
}

func readLease(client *apiClient, result *sample) error {
	body, err := client.do("GET", "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/"+result.Probe, "")
	if err != nil {
		return err
	}
	var lease struct {
		Spec struct {
			HolderIdentity string
			RenewTime      time.Time
		}
	}
	err = json.Unmarshal(body, &lease)
	result.Holder, result.Renewed = lease.Spec.HolderIdentity, lease.Spec.RenewTime.UnixMilli()
	return err
}
