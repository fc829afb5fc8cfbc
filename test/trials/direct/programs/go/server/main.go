// `server ADDRESS [unlimited]`: an instance on net/http, which stops gracefully at SIGTERM.
// With `unlimited`, it does not limit the age of its connections.
package main

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

func main() {
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, os.Args[1])
	})
	server := &http.Server{Addr: ":8080", Handler: handler}
	if !slices.Contains(os.Args, "unlimited") {
		// recipe:age-go
	}
	stopped, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go server.ListenAndServe()
	<-stopped.Done()
	server.Shutdown(context.Background())
}
