// The ClusterCredential resource of the platform API.
package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const credentialsKey = "/tke/platform/clustercredentials"

type credentialStore struct{ etcd etcdClient }

// handle serves the collection if the name is empty.
func (store credentialStore) handle(r *http.Request, name string) (object, error) {
	body, err := io.ReadAll(r.Body)
	switch query := r.URL.Query(); {
	case err != nil:
		return nil, err
	case query.Has("watch") || query.Has("dryRun") || query.Has("labelSelector"):
		return nil, badRequest("watch, dryRun and labelSelector are not simulated")
	case r.Method == "GET" && name == "":
		return store.list(query.Get("fieldSelector"))
	case r.Method == "GET":
		return store.get(name)
	case r.Method == "POST" && name == "":
		return store.create(body)
	case r.Method == "PATCH" && name != "":
		return store.patch(name, r.Header.Get("Content-Type"), body)
	}
	return nil, apiError{http.StatusMethodNotAllowed, "MethodNotAllowed", r.Method + " is not simulated"}
}

func (store credentialStore) list(selector string) (object, error) {
	field, value, _ := strings.Cut(selector, "=")
	if selector != "" && field != "clusterName" && field != "metadata.name" {
		return nil, badRequest("field label not supported: " + field)
	}
	response, err := store.etcd.list(credentialsKey)
	items := []object{}
	for _, entry := range response.Kvs {
		item := decodeEntry(entry)
		fields := object{"": "", "clusterName": item["clusterName"], "metadata.name": metadata(item)["name"]}
		if fields[field] == strings.TrimPrefix(value, "=") {
			items = append(items, item)
		}
	}
	listMetadata := object{"resourceVersion": response.Header.Revision}
	return object{"kind": "ClusterCredentialList", "apiVersion": platformVersion, "metadata": listMetadata, "items": items}, err
}

func (store credentialStore) get(name string) (object, error) {
	response, err := store.etcd.get(credentialsKey + "/" + name)
	if err != nil {
		return nil, err
	}
	if len(response.Kvs) == 0 {
		return nil, credentialError(http.StatusNotFound, "NotFound", name, "not found")
	}
	return decodeEntry(response.Kvs[0]), nil
}

func (store credentialStore) create(body []byte) (object, error) {
	var item object
	if err := json.Unmarshal(body, &item); err != nil {
		return nil, badRequest(err.Error())
	}
	name, _ := metadata(item)["name"].(string)
	if name == "" {
		return nil, badRequest("metadata.name is required")
	}
	id := make([]byte, 16)
	must(rand.Read(id))
	metadata(item)["uid"] = fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	metadata(item)["creationTimestamp"] = time.Now().UTC().Format(time.RFC3339)
	return store.save(name, item, "0", credentialError(http.StatusConflict, "AlreadyExists", name, "already exists"))
}

// patch treats the resourceVersion and the uid of the patched object as preconditions, as k8s.io/apiserver does.
func (store credentialStore) patch(name, contentType string, body []byte) (object, error) {
	item, err := store.get(name)
	if err != nil {
		return nil, err
	}
	revision, uid := metadata(item)["resourceVersion"].(string), metadata(item)["uid"]
	if err := applyPatch(item, contentType, body); err != nil {
		return nil, err
	}
	conflict := credentialError(http.StatusConflict, "Conflict", name, "has been modified; please apply your changes to the latest version and try again")
	if metadata(item)["resourceVersion"] != revision || metadata(item)["uid"] != uid {
		return nil, conflict
	}
	return store.save(name, item, revision, conflict)
}

// save returns the conflict if the stored object is not at the revision.
func (store credentialStore) save(name string, item object, revision string, conflict error) (object, error) {
	delete(metadata(item), "resourceVersion")
	response, err := store.etcd.put(credentialsKey+"/"+name, must(json.Marshal(item)), revision)
	if err != nil {
		return nil, err
	}
	if !response.Succeeded {
		return nil, conflict
	}
	metadata(item)["resourceVersion"] = response.Header.Revision
	return item, nil
}

func decodeEntry(entry etcdEntry) (item object) {
	must(0, json.Unmarshal(entry.Value, &item))
	metadata(item)["resourceVersion"] = entry.Revision
	return item
}

func metadata(item object) object {
	value, _ := item["metadata"].(object)
	return value
}

func badRequest(message string) error { return apiError{http.StatusBadRequest, "BadRequest", message} }

func credentialError(code int, reason, name, problem string) error {
	return apiError{code, reason, fmt.Sprintf("clustercredentials.platform.tkestack.io %q %s", name, problem)}
}
