// The client of webhook.go. It sends its requests to the API server, and never retries one.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"
)

// call gets the path, or posts the body to it, at least once and then 20 times a second for the duration.
// It exits with 1 if a request failed or did not reach the webhook server.
func call(ctx context.Context, kubeconfig string, duration time.Duration, path, body string) {
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	client := &apiClient{kubeconfig: kubeconfig, keepConnection: true, timeout: 30 * time.Second}
	method := "GET"
	if body != "" {
		method = "POST"
	}
	fmt.Println(method, path)
	requests, failed := 0, 0
	for ; requests == 0 || ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		requests++
		response, err := client.do(method, path, body)
		if err == nil && !bytes.Contains(response, []byte(servedMark)) {
			err = errors.New("the API server did not call the webhook")
		}
		if err != nil {
			if failed++; failed <= 30 {
				log.Print(err)
			}
		}
	}
	fmt.Printf("%d requests, %d failed\n", requests, failed)
	if failed > 0 {
		os.Exit(1)
	}
}
