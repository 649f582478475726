// A server that the API server calls: admission webhooks, a conversion webhook and an aggregated API.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"log"
	"net/http"
	"strings"
)

// servedMark is the annotation that shows that an object has passed through this server.
const servedMark = "rig.example/served"

type jsonObject = map[string]any

// runWebhook serves DIR/tls.crt, which it reads once, or for every connection if reloads is set.
// Like a controller-runtime server, it stops listening as soon as it gets SIGTERM, and completes the requests in progress.
func runWebhook(ctx context.Context, dir string, reloads bool) {
	read := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(dir+"/tls.crt", dir+"/tls.key")
		return &pair, err
	}
	config := &tls.Config{GetCertificate: read}
	if !reloads {
		config = &tls.Config{Certificates: []tls.Certificate{*must(read(nil))}}
	}
	http.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/validate", handleReview(func(reviewRequest) jsonObject { return jsonObject{"allowed": true} }))
	http.HandleFunc("/mutate", handleReview(mutate))
	http.HandleFunc("/convert", handleReview(convert))
	http.HandleFunc("/apis/", serveThings)

	server := &http.Server{Addr: ":8443", TLSConfig: config}
	go func() {
		if err := server.ListenAndServeTLS("", ""); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	idle(ctx)
	must(0, server.Shutdown(context.Background()))
}

// reviewRequest has the fields of an AdmissionRequest and of a ConversionRequest.
type reviewRequest struct {
	UID               string
	Object            jsonObject
	Objects           []jsonObject
	DesiredAPIVersion string
}

func handleReview(respond func(reviewRequest) jsonObject) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var review struct {
			APIVersion, Kind string
			Request          reviewRequest
		}
		if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		response := respond(review.Request)
		response["uid"] = review.Request.UID
		sendObject(w, jsonObject{"apiVersion": review.APIVersion, "kind": review.Kind, "response": response})
	}
}

func mutate(request reviewRequest) jsonObject {
	patch := []jsonObject{{"op": "add", "path": "/metadata/annotations", "value": markServed(request.Object)}}
	return jsonObject{"allowed": true, "patchType": "JSONPatch", "patch": must(json.Marshal(patch))}
}

func convert(request reviewRequest) jsonObject {
	for _, object := range request.Objects {
		object["apiVersion"] = request.DesiredAPIVersion
		markServed(object)
	}
	return jsonObject{"convertedObjects": request.Objects, "result": jsonObject{"status": "Success"}}
}

// markServed adds servedMark to the object, and returns its annotations.
func markServed(object jsonObject) jsonObject {
	metadata := object["metadata"].(jsonObject)
	annotations, found := metadata["annotations"].(jsonObject)
	if !found {
		annotations = jsonObject{}
		metadata["annotations"] = annotations
	}
	annotations[servedMark] = "true"
	return annotations
}

// serveThings serves the resource "things" in every API group. An object of any name exists.
func serveThings(w http.ResponseWriter, r *http.Request) {
	path := strings.Split(r.URL.Path, "/")[2:]
	switch {
	case len(path) == 2:
		things := jsonObject{"name": "things", "singularName": "thing", "kind": "Thing", "verbs": []string{"get"}}
		sendObject(w, jsonObject{"apiVersion": "v1", "kind": "APIResourceList", "groupVersion": path[0] + "/" + path[1], "resources": []jsonObject{things}})
	case len(path) == 4 && path[2] == "things":
		thing := jsonObject{"apiVersion": path[0] + "/" + path[1], "kind": "Thing", "metadata": jsonObject{"name": path[3]}}
		markServed(thing)
		sendObject(w, thing)
	default:
		http.NotFound(w, r)
	}
}

func sendObject(w http.ResponseWriter, object jsonObject) {
	w.Header().Set("Content-Type", "application/json")
	w.Write(must(json.Marshal(object)))
}
