// The writers of `load`. They only record what happens; load-report.ts evaluates it.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The limit of client-go (rest/request.go).
const maxRetries = 10

// load runs two writers: one on a single HTTP/2 connection, and one with a new HTTP/1.1 connection for every write.
func load(ctx context.Context, kubeconfig string, duration time.Duration, etcdCert, etcdKey string, servers []string) {
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	for _, server := range servers {
		host, address, _ := strings.Cut(server, "=")
		go watchAPIServer(host, address, kubeconfig)
		go watchEtcdTerm(address, etcdCert, etcdKey)
	}
	server := ""
	if address := os.Getenv("LOAD_ADDRESS"); address != "" {
		server = "https://" + net.JoinHostPort(address, "6443")
		go watchAddress(address)
	}
	var writers sync.WaitGroup
	for name, keep := range map[string]bool{"kept-connection": true, "new-connections": false} {
		writers.Add(1)
		go func(name string, keep bool) {
			defer writers.Done()
			client := &apiClient{kubeconfig: kubeconfig, address: server, keepConnection: keep, timeout: 5 * time.Second}
			for ; ctx.Err() == nil; time.Sleep(interval) {
				printJSON(createObject(client, name))
			}
		}(name, keep)
	}
	writers.Wait()
}

// createObject creates a Lease with a new name. Unlike thousands of ConfigMaps, Leases do not slow down the search for copies of a CA.
func createObject(client *apiClient, writer string) object {
	started := time.Now().UnixMilli()
	name := fmt.Sprint(writer, "-", started)
	for retries := 0; ; retries++ {
		_, err := client.do("POST", "/apis/coordination.k8s.io/v1/namespaces/shop/leases", fmt.Sprintf(`{"metadata":{"name":%q}}`, name))
		event := object{"type": "write", "writer": writer, "name": name, "started": started, "at": time.Now().UnixMilli(), "retries": retries}
		var response *statusError
		if errors.As(err, &response) {
			if delay, ok := retryDelay(response); ok && retries < maxRetries {
				time.Sleep(delay)
				continue
			}
			if retries > 0 && response.StatusCode == http.StatusConflict {
				return event // an earlier attempt has created the object
			}
			event["status"] = response.StatusCode
		}
		if err != nil {
			event["error"] = err.Error()
		}
		return event
	}
}

// retryDelay follows client-go (rest/with_retry.go), which repeats a write only after status 429 or 5xx with Retry-After.
// As in client-go, Go's transport also repeats an HTTP/2 stream that GOAWAY has excluded.
func retryDelay(response *statusError) (time.Duration, bool) {
	seconds, err := strconv.Atoi(response.Header.Get("Retry-After"))
	return time.Duration(seconds) * time.Second, err == nil && (response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= 500)
}
