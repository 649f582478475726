// A client of etcd's JSON gateway that loads its certificates once.
package main

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

type etcdClient struct {
	client    *http.Client
	endpoints []string
}

type etcdEntry struct {
	Value    []byte
	Revision string `json:"mod_revision"`
}

type etcdResponse struct {
	Header    struct{ Revision string }
	Kvs       []etcdEntry
	Succeeded bool
}

type object = map[string]any

// newEtcdClient reads etcd.crt, etcd.key and etcd-ca.crt from dir. The endpoints are separated by commas.
// The client keeps no connection open, because an old connection would hide an expired certificate.
func newEtcdClient(dir, endpoints string) etcdClient {
	config := &tls.Config{
		Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(dir+"/etcd.crt", dir+"/etcd.key"))},
		RootCAs:      certPool(must(os.ReadFile(dir + "/etcd-ca.crt"))),
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}
	return etcdClient{&http.Client{Timeout: 4 * time.Second, Transport: transport}, strings.Split(endpoints, ",")}
}

func (etcd etcdClient) call(method string, request object) (response etcdResponse, err error) {
	for _, endpoint := range etcd.endpoints {
		var body []byte
		post := must(http.NewRequest("POST", endpoint+"/v3/kv/"+method, bytes.NewReader(must(json.Marshal(request)))))
		if body, err = send(etcd.client, post); err == nil {
			err = json.Unmarshal(body, &response)
			break
		}
	}
	return response, err
}

func (etcd etcdClient) get(key string) (etcdResponse, error) {
	return etcd.call("range", object{"key": []byte(key)})
}

// list returns the keys that start with dir and a slash. "0" is the character after the slash.
func (etcd etcdClient) list(dir string) (etcdResponse, error) {
	return etcd.call("range", object{"key": []byte(dir + "/"), "range_end": []byte(dir + "0")})
}

// put writes the value if the key was last modified at the revision. Revision "0" means that the key does not exist.
func (etcd etcdClient) put(key string, value []byte, revision string) (etcdResponse, error) {
	return etcd.call("txn", object{
		"compare": []object{{"key": []byte(key), "target": "MOD", "mod_revision": revision}},
		"success": []object{{"request_put": object{"key": []byte(key), "value": value}}},
	})
}

func (etcd etcdClient) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if _, err := etcd.get("health"); err != nil {
		log.Print(err)
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	fmt.Fprintln(w, "ok")
}

// runEtcdMonitor queries etcd every five seconds and logs failures, as Prometheus does. On port 8080, /try queries etcd now.
func runEtcdMonitor(etcd etcdClient) {
	http.Handle("/try", etcd)
	go http.ListenAndServe(":8080", nil)
	for range time.Tick(5 * time.Second) {
		if _, err := etcd.get("health"); err != nil {
			log.Print(err)
		}
	}
}
