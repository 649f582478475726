// A network link with latency and unlimited bandwidth, for ssh's ProxyCommand and for the jump host.
package main

import (
	"context"
	"io"
	"net"
	"os"
	"time"
)

// link connects standard input and output to the address. Data takes half of the round-trip time in each direction.
func link(ctx context.Context, address string, roundTrip time.Duration) {
	connect(ctx, os.Stdin, os.Stdout, address, roundTrip)
}

// relay does the same as link for every connection that it accepts.
func relay(ctx context.Context, listenAddress, address string, roundTrip time.Duration) {
	listener := must(net.Listen("tcp", listenAddress))
	for {
		client := must(listener.Accept())
		go func() {
			defer client.Close()
			connect(ctx, client, client, address, roundTrip)
		}()
	}
}

func connect(ctx context.Context, input io.Reader, output io.Writer, address string, roundTrip time.Duration) {
	server := must(net.Dial("tcp", address))
	defer server.Close()
	ctx, stop := context.WithCancel(ctx)
	go copyDelayed(server, input, roundTrip/2, stop)
	go copyDelayed(output, server, roundTrip/2, stop)
	<-ctx.Done()
}

func copyDelayed(to io.Writer, from io.Reader, delay time.Duration, done func()) {
	defer done()
	type packet struct {
		due  time.Time
		data []byte
	}
	inFlight := make(chan packet, 1<<14)
	go func() {
		defer close(inFlight)
		buffer := make([]byte, 1<<18)
		for {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- packet{time.Now().Add(delay), append([]byte(nil), buffer[:size]...)}
		}
	}()
	for next := range inFlight {
		time.Sleep(time.Until(next.due))
		if _, err := to.Write(next.data); err != nil {
			return
		}
	}
}
