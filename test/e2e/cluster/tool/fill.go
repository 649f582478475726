// Fills etcd with Helm releases.
package main

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"log"
	"net/http"
	"time"
)

// fill stores Secrets of 512 KiB until they have the given total size. Those of an earlier call count.
func fill(kubeconfig string, mebibytes int) {
	client := &apiClient{kubeconfig: kubeconfig, keepConnection: true, timeout: 30 * time.Second}
	release := make([]byte, 1<<19)
	for stored, failed := 0, 0; stored < 2*mebibytes; {
		must(rand.Read(release))
		secret := fmt.Sprintf(`{"metadata":{"name":"sh.helm.release.v1.app%d.v1"},"type":"helm.sh/release.v1","data":{"release":"%s"}}`,
			stored, base64.StdEncoding.EncodeToString(release))
		_, err := client.do("POST", "/api/v1/namespaces/default/secrets", secret)
		var status *statusError
		if err == nil || errors.As(err, &status) && status.StatusCode == http.StatusConflict {
			stored++
			continue
		}
		if failed++; failed > 20 {
			log.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}
