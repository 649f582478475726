// Records the events that may fail a request, independently of the program that causes them.
// These clients do not verify the servers, because they must keep working while a CA is replaced.
package main

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"net/http"
	"syscall"
	"time"
)

func watchClient(identities ...tls.Certificate) *http.Client {
	config := &tls.Config{InsecureSkipVerify: true, Certificates: identities}
	return &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: config}}
}

// watchAPIServer prints "ready" when /readyz passes, and "stopped" when the listener has closed.
func watchAPIServer(host, address, kubeconfig string) {
	listener := net.JoinHostPort(address, "6443")
	client, server := watchClient(), "https://"+listener
	admin := &apiClient{kubeconfig: kubeconfig, address: server, keepConnection: true, timeout: 2 * time.Second}
	isReady := func() bool {
		request := must(http.NewRequest("GET", server+"/readyz", nil))
		request.Close = true // a connection that was opened during the shutdown can outlive the listener
		_, err := send(client, request)
		if status := (*statusError)(nil); errors.As(err, &status) && status.StatusCode == http.StatusUnauthorized {
			_, err = admin.do("GET", "/readyz", "") // anonymous access is disabled
		}
		return err == nil
	}
	// This probe runs most of the time. A TLS handshake for each would take CPU time from the servers that it observes.
	isStopped := func() bool {
		connection, err := net.DialTimeout("tcp", listener, 2*time.Second)
		if err == nil {
			connection.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	}
	await := func(event string, isReached func() bool) {
		for !isReached() {
			time.Sleep(interval / 2)
		}
		printJSON(object{"type": event, "host": host, "at": time.Now().UnixMilli()})
	}
	for {
		await("ready", isReady)
		await("stopped", isStopped)
	}
}

// watchAddress prints "moved" when the neighbor table has another host for a virtual IP.
func watchAddress(address string) {
	ip := net.ParseIP(address)
	if ip.To4() != nil {
		ip = ip.To4()
	}
	// In the kernel's list, the attribute with the link address (length 10, type 2) follows the IP address.
	entry := append(append([]byte(nil), ip...), 10, 0, 2, 0)
	for last := ""; ; time.Sleep(interval / 4) {
		_, rest, isFound := bytes.Cut(must(syscall.NetlinkRIB(syscall.RTM_GETNEIGH, syscall.AF_UNSPEC)), entry)
		if isFound && string(rest[:6]) != last {
			if last != "" {
				printJSON(object{"type": "moved", "at": time.Now().UnixMilli()})
			}
			last = string(rest[:6])
		}
	}
}

// watchEtcdTerm prints every Raft term that the member reports. Each change of the leader begins a new term.
func watchEtcdTerm(address, certFile, keyFile string) {
	for last := uint64(0); ; time.Sleep(interval) {
		identity, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err != nil {
			continue // the pair is being replaced
		}
		client := watchClient(identity)
		for term := readTerm(client, address); term != 0; term = readTerm(client, address) {
			if term != last {
				last = term
				printJSON(object{"type": "term", "term": term, "at": time.Now().UnixMilli()})
			}
			time.Sleep(interval)
		}
		client.CloseIdleConnections()
	}
}

// readTerm calls the gRPC method Status, and returns 0 if that fails.
func readTerm(client *http.Client, address string) uint64 {
	const prefixBytes, raftTermTag = 5, 4 << 3
	url := "https://" + net.JoinHostPort(address, "2379") + "/etcdserverpb.Maintenance/Status"
	request := must(http.NewRequest("POST", url, bytes.NewReader(make([]byte, prefixBytes))))
	request.Header.Set("Content-Type", "application/grpc")
	body, err := send(client, request)
	if err != nil || len(body) < prefixBytes {
		return 0
	}
	// The message begins with the tag and length of ResponseHeader, whose fields are all pairs of varints too.
	for fields := bytes.NewReader(body[prefixBytes:]); ; {
		tag, _ := binary.ReadUvarint(fields)
		if value, err := binary.ReadUvarint(fields); err != nil {
			return 0
		} else if tag == raftTermTag {
			return value
		}
	}
}
