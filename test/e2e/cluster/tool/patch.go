// JSON patches (RFC 6902) and merge patches (RFC 7386) of objects that contain no arrays.
package main

import (
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
)

type patchOperation struct {
	Op, Path string
	Value    any
}

func applyPatch(item object, contentType string, body []byte) error {
	switch contentType {
	case "application/json-patch+json":
		var operations []patchOperation
		if err := json.Unmarshal(body, &operations); err != nil {
			return badRequest(err.Error())
		}
		for _, operation := range operations {
			if !operation.apply(item) {
				return apiError{http.StatusUnprocessableEntity, "Invalid", "failed to apply " + operation.Op + " to " + operation.Path}
			}
		}
	// Without arrays, a strategic merge patch is a merge patch.
	case "application/merge-patch+json", "application/strategic-merge-patch+json":
		var patch object
		if err := json.Unmarshal(body, &patch); err != nil {
			return badRequest(err.Error())
		}
		merge(item, patch)
	default:
		return apiError{http.StatusUnsupportedMediaType, "UnsupportedMediaType", contentType + " is not simulated"}
	}
	return nil
}

// apply supports add, replace, remove and test, and reports whether the operation succeeded.
func (operation patchOperation) apply(item object) bool {
	var parent object
	var key string
	var value any = item
	var exists bool
	for _, token := range strings.Split(operation.Path, "/")[1:] {
		parent, _ = value.(object)
		key = strings.NewReplacer("~1", "/", "~0", "~").Replace(token)
		value, exists = parent[key]
	}
	switch {
	case operation.Op == "add" && parent != nil, operation.Op == "replace" && exists:
		parent[key] = operation.Value
	case operation.Op == "remove" && exists:
		delete(parent, key)
	default:
		return operation.Op == "test" && exists && reflect.DeepEqual(value, operation.Value)
	}
	return true
}

func merge(target, patch object) {
	for key, value := range patch {
		if nested, ok := value.(object); ok {
			if _, ok := target[key].(object); !ok {
				target[key] = object{}
			}
			merge(target[key].(object), nested)
		} else if value == nil {
			delete(target, key)
		} else {
			target[key] = value
		}
	}
}
