// A substitute for kube-vip in ARP mode, which is not packaged. The election follows client-go, with kube-vip's default timings.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log"
	"math/rand"
	"net"
	"net/http"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	leaseDuration  = 15 * time.Second
	renewDeadline  = 10 * time.Second
	retryPeriod    = 2 * time.Second
	retryJitter    = 1.2
	announcePeriod = 3 * time.Second
)

// holdVIP has the address while it holds the Lease. It reads admin.conf once, uses the local API server, releases the Lease on
// SIGTERM, and exits when it loses the Lease.
func holdVIP(ctx context.Context, address string) {
	rand.Seed(time.Now().UnixNano())
	must(0, os.WriteFile("/kubeconfig", must(os.ReadFile("/etc/kubernetes/admin.conf")), 0o600))
	client := &apiClient{kubeconfig: "/kubeconfig", address: "https://kubernetes:6443", keepConnection: true, timeout: 5 * time.Second}
	lock := &leaseLock{client: client, name: os.Getenv("vip_leasename"), identity: must(os.Hostname())}
	announce, settings := announceIPv4, []string{address + "/32", "dev", "eth0"}
	if net.ParseIP(address).To4() == nil {
		announce, settings = announceIPv6, []string{address + "/128", "dev", "eth0", "preferred_lft", "0"}
	}
	change := func(verb string) { _ = exec.Command("ip", append([]string{"address", verb}, settings...)...).Run() }
	change("del")
	for !lock.write(lock.identity) {
		if !sleep(ctx, retryPeriod+time.Duration(rand.Float64()*retryJitter*float64(retryPeriod))) {
			return
		}
	}
	change("replace")
	var isOver atomic.Bool
	go func() {
		for ; !isOver.Load(); time.Sleep(announcePeriod) {
			announce(address)
		}
	}()
	for renewed := time.Now(); sleep(ctx, retryPeriod) && time.Since(renewed) < renewDeadline; {
		if lock.write(lock.identity) {
			renewed = time.Now()
		}
	}
	isOver.Store(true)
	lock.write("")
	change("del")
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}

type leaseLock struct {
	client         *apiClient
	name, identity string

	version  string
	observed time.Time
}

// write sets the holder, unless another candidate has a Lease that has not expired.
func (l *leaseLock) write(holder string) bool {
	const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
	var found struct {
		Metadata struct{ ResourceVersion string }
		Spec     struct{ HolderIdentity string }
	}
	var response *statusError
	method, path := "PUT", leases+"/"+l.name
	if body, err := l.client.do("GET", path, ""); errors.As(err, &response) && response.StatusCode == http.StatusNotFound {
		method, path = "POST", leases
	} else if err != nil || json.Unmarshal(body, &found) != nil {
		log.Print(err)
		return false
	}
	if found.Metadata.ResourceVersion != l.version {
		l.version, l.observed = found.Metadata.ResourceVersion, time.Now()
	}
	if other := found.Spec.HolderIdentity; other != "" && other != l.identity && time.Since(l.observed) < leaseDuration {
		return false
	}
	now := time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")
	_, err := l.client.do(method, path, string(must(json.Marshal(object{
		"metadata": object{"name": l.name, "resourceVersion": l.version},
		"spec":     object{"holderIdentity": holder, "leaseDurationSeconds": leaseDuration.Seconds(), "renewTime": now},
	}))))
	return err == nil
}

// announceIPv6 sends an unsolicited neighbor advertisement. The kernel computes the checksum.
func announceIPv6(address string) {
	link := must(net.InterfaceByName("eth0"))
	socket := must(syscall.Socket(syscall.AF_INET6, syscall.SOCK_RAW, syscall.IPPROTO_ICMPV6))
	defer syscall.Close(socket)
	must(0, syscall.SetsockoptInt(socket, syscall.IPPROTO_IPV6, syscall.IPV6_MULTICAST_HOPS, 255))
	overrideHeader, linkAddressOption := []byte{136, 0, 0, 0, 0xa0, 0, 0, 0}, []byte{2, 1}
	message := bytes.Join([][]byte{overrideHeader, net.ParseIP(address), linkAddressOption, link.HardwareAddr}, nil)
	allNodes := &syscall.SockaddrInet6{Addr: [16]byte{0: 0xff, 1: 2, 15: 1}, ZoneId: uint32(link.Index)}
	must(0, syscall.Sendto(socket, message, 0, allNodes))
}

// announceIPv4 sends a gratuitous ARP request.
func announceIPv4(address string) {
	link, ip, everyone := must(net.InterfaceByName("eth0")), net.ParseIP(address).To4(), bytes.Repeat([]byte{255}, 6)
	socket := must(syscall.Socket(syscall.AF_PACKET, syscall.SOCK_RAW, 0))
	defer syscall.Close(socket)
	requestHeader := []byte{8, 6, 0, 1, 8, 0, 6, 4, 0, 1}
	frame := bytes.Join([][]byte{everyone, link.HardwareAddr, requestHeader, link.HardwareAddr, ip, link.HardwareAddr, ip}, nil)
	must(0, syscall.Sendto(socket, frame, 0, &syscall.SockaddrLinklayer{Ifindex: link.Index}))
}
