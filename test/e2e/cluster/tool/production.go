// The workloads of a production cluster. They record their state in an event log on the host,
// so that the checks do not depend on the API's view of them.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

const serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount"

// eventLog returns a function that writes the line "MILLISECONDS GROUP ID EVENT".
func eventLog(out io.Writer, group, id string) func(event string) {
	return func(event string) { fmt.Fprintln(out, time.Now().UnixMilli(), group, id, event) }
}

// runMember is a replica that records when it starts, is ready, is told to stop, and has stopped.
func runMember(ctx context.Context, args []string) {
	flags := flag.NewFlagSet("member", flag.ExitOnError)
	startup := flags.Duration("startup", 0, "time until it is ready")
	drain := flags.Duration("drain", 0, "time that it needs to stop")
	usesAPI := flags.Bool("api", false, "be a client of the Kubernetes API")
	etcd := flags.String("etcd", "", "be a client of these etcd endpoints, with the files in /tls")
	isWebhook := flags.Bool("webhook", false, "be an admission webhook, with the files in /tls")
	must(0, flags.Parse(args[1:]))

	events := must(os.OpenFile("/events/log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644))
	record := eventLog(events, args[0], fmt.Sprint(must(os.Hostname()), "@", time.Now().UnixMilli()))
	var isReady atomic.Bool
	http.HandleFunc("/", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/ready", func(w http.ResponseWriter, _ *http.Request) {
		if !isReady.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	if *usesAPI {
		handleClientQueries(inClusterClient(serviceAccount))
	}
	if *etcd != "" {
		http.Handle("/try", newEtcdClient("/tls", *etcd))
	}
	if *isWebhook {
		go runWebhook(ctx, "/tls", false)
	}
	go http.ListenAndServe(":8080", nil)

	record("started")
	select {
	case <-time.After(*startup):
		isReady.Store(true)
		record("ready")
		<-ctx.Done()
	case <-ctx.Done():
	}
	isReady.Store(false)
	record("stopping")
	time.Sleep(*drain)
	record("stopped")
}

// runOperator creates a pod for each Volume object that has none, as a storage operator does.
func runOperator() {
	_, call := inClusterClient(serviceAccount)
	const pods = "/api/v1/namespaces/prod/pods"
	for range time.Tick(3 * time.Second) {
		var volumes struct {
			Items []struct {
				Metadata struct{ Name, UID string }
				Spec     object
			}
		}
		list, err := call("GET", "/apis/storage.rig.example/v1/namespaces/prod/volumes", nil)
		if err != nil || json.Unmarshal(list, &volumes) != nil {
			log.Print("failed to list the volumes: ", err)
			continue
		}
		for _, volume := range volumes.Items {
			name := volume.Metadata.Name
			if _, err := call("GET", pods+"/"+name, nil); err == nil {
				continue
			}
			owner := object{"apiVersion": "storage.rig.example/v1", "kind": "Volume", "name": name, "uid": volume.Metadata.UID, "controller": true}
			metadata := object{"name": name, "labels": object{"app": "volume"}, "ownerReferences": []object{owner}}
			pod := must(json.Marshal(object{"metadata": metadata, "spec": volume.Spec}))
			if _, err := call("POST", pods, bytes.NewReader(pod)); err != nil {
				log.Print(err)
			}
		}
	}
}

// sendTraffic requests the URL and resolves the name five times a second, and prints the results as events.
// A request is never repeated. A DNS query is repeated once, as every resolver does.
func sendTraffic(url, nameServer, name string) {
	client := &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, nameServer+":53")
	}}
	resolve := func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		_, err := resolver.LookupIP(ctx, "ip4", name)
		return err
	}
	go repeat("web-traffic", func() error {
		_, err := send(client, must(http.NewRequest("GET", url, nil)))
		return err
	})
	repeat("dns-traffic", func() error {
		if resolve() == nil {
			return nil
		}
		return resolve()
	})
}

func repeat(group string, probe func() error) {
	record := eventLog(os.Stdout, group, "-")
	for ; ; time.Sleep(interval) {
		if err := probe(); err != nil {
			record("failed " + err.Error())
		} else {
			record("ok")
		}
	}
}
