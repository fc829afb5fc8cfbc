// `caller LIBRARY CLIENTS PAUSE_MS NAME…`: a caller on net/http or grpc-go. See ../../../README.md.
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

// A call sends one request, and returns the address of the instance that has answered.
type call func() (string, error)

func connectHTTP(name string) call {
	client := http.Client{Transport: http.DefaultTransport.(*http.Transport).Clone()}
	return func() (string, error) {
		response, err := client.Post("http://"+name+":8080/", "text/plain", nil)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return string(body), err
	}
}

func connectGRPC(name string) call {
	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	channel, err := grpc.NewClient("dns:///"+name+":8080", plaintext)
	if err != nil {
		panic(err)
	}
	client := health.NewHealthClient(channel)
	return func() (string, error) {
		var header metadata.MD
		_, err := client.Check(context.Background(), &health.HealthCheckRequest{}, grpc.Header(&header))
		if err != nil {
			return "", err
		}
		return header.Get("address")[0], nil
	}
}

func keepCalling(name string, send call, pause time.Duration) {
	for {
		if address, err := send(); err != nil {
			fmt.Println(name, "failed:", err)
		} else {
			fmt.Println(name, address)
		}
		time.Sleep(pause)
	}
}

func main() {
	connect := map[string]func(string) call{"http": connectHTTP, "grpc": connectGRPC}[os.Args[1]]
	clients, _ := strconv.Atoi(os.Args[2])
	pauseMs, _ := strconv.Atoi(os.Args[3])
	for _, name := range os.Args[4:] {
		for range clients {
			go keepCalling(name, connect(name), time.Duration(pauseMs)*time.Millisecond)
		}
	}
	select {}
}
