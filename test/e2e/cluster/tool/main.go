// ha-tool contains the small programs that the test clusters need.
//
//	ha-tool                          wait for a signal (the sandbox and the business pods)
//	ha-tool say WORD                 print the word
//	ha-tool client DIR               run an in-cluster client with DIR/token and DIR/ca.crt
//	ha-tool api                      run an aggregated API that accepts only the front proxy
//	ha-tool platform DIR ENDPOINTS   run TKEStack's platform API with the etcd certificates in DIR
//	ha-tool monitor DIR ENDPOINTS    run an etcd client with the certificates in DIR
//	ha-tool webhook DIR [-reload]    run webhooks and an aggregated API with DIR/tls.crt and DIR/tls.key
//	ha-tool member GROUP [FLAG...]   run a replica of a production workload
//	ha-tool vip                      hold a virtual IP as kube-vip does, with its environment variables
//	ha-tool operator                 create a pod for each Volume object
//	ha-tool traffic URL SERVER NAME  request the URL and resolve the name, and print the results
//	ha-tool resolve NAME             print the addresses of the name
//	ha-tool call KUBECONFIG SECONDS PATH BODY
//	                                 send requests that depend on that server and count the failures
//	ha-tool load KUBECONFIG SECONDS ETCD_CERT ETCD_KEY HOST=ADDRESS...
//	                                 print the results of writes, the stops of API servers and etcd's elections
//	ha-tool observe KUBECONFIG URL   print the state of the control plane five times a second
//	ha-tool fill KUBECONFIG MIB      store Helm releases of this total size
//	ha-tool link ADDRESS MS          connect standard input and output to the address, with this round-trip time
//	ha-tool relay LISTEN ADDRESS MS  connect every client to the address, with this round-trip time
//	ha-tool redate leaves|cas NOT_BEFORE NOT_AFTER CA_FILE... -- FILE...
//	                                 sign certificates again with other dates, given in Unix seconds
package main

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	command, args := "", []string(nil)
	if len(os.Args) > 1 {
		command, args = os.Args[1], os.Args[2:]
	}
	switch command {
	case "say":
		fmt.Println(args[0])
	case "load":
		load(ctx, args[0], time.Duration(must(strconv.Atoi(args[1])))*time.Second, args[2], args[3], args[4:])
	case "call":
		call(ctx, args[0], time.Duration(must(strconv.Atoi(args[1])))*time.Second, args[2], args[3])
	case "webhook":
		runWebhook(ctx, args[0], args[len(args)-1] == "-reload")
	case "observe":
		observe(ctx, args[0], args[1])
	case "fill":
		fill(args[0], must(strconv.Atoi(args[1])))
	case "link":
		link(ctx, args[0], time.Duration(must(strconv.Atoi(args[1])))*time.Millisecond)
	case "relay":
		go relay(ctx, args[0], args[1], time.Duration(must(strconv.Atoi(args[2])))*time.Millisecond)
		<-ctx.Done()
	case "redate":
		redate(args)
	case "client":
		go runClient(args[0])
		idle(ctx)
	case "api":
		go runAggregatedAPI()
		idle(ctx)
	case "platform":
		go runPlatformAPI(newEtcdClient(args[0], args[1]))
		idle(ctx)
	case "monitor":
		go runEtcdMonitor(newEtcdClient(args[0], args[1]))
		idle(ctx)
	case "member":
		runMember(ctx, args)
	case "vip":
		holdVIP(ctx, os.Getenv("address"))
	case "operator":
		go runOperator()
		idle(ctx)
	case "traffic":
		go sendTraffic(args[0], args[1], args[2])
		<-ctx.Done()
	case "resolve":
		fmt.Println(must(net.LookupHost(args[0])))
	case "":
		idle(ctx)
	default:
		log.Fatalf("unknown command %q", command)
	}
}

func idle(ctx context.Context) {
	fmt.Println("started")
	<-ctx.Done()
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func certPool(bundle []byte) *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(bundle)
	return pool
}

func printJSON(value any) { fmt.Printf("%s\n", must(json.Marshal(value))) }

type statusError struct {
	*http.Response
	body []byte
}

func (e *statusError) Error() string { return fmt.Sprintf("status %s: %q", e.Status, e.body) }

// send returns the body of the response. Any status but 200 and 201 is an error.
func send(client *http.Client, request *http.Request) ([]byte, error) {
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusCreated {
		body, _ := io.ReadAll(io.LimitReader(response.Body, 600))
		return nil, &statusError{response, body}
	}
	return io.ReadAll(response.Body)
}
