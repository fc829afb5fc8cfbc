// Calls URLs with net/http, which tries each address in turn. caller.ts describes the protocol.
package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

// The dialer divides its time among the addresses, but gives each at least two seconds.
var dialer = net.Dialer{Timeout: 5 * time.Second}

var client = http.Client{Transport: &http.Transport{
	DialContext:           dialer.DialContext,
	DisableKeepAlives:     true,
	ResponseHeaderTimeout: 2 * time.Second,
}}

func get(url string) ([]byte, error) {
	response, err := client.Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func call(number, url string) {
	if body, err := get(url); err == nil {
		fmt.Println(number, string(body))
	} else {
		fmt.Println(number)
	}
}

func main() {
	fmt.Println("ready")
	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		number, url, _ := strings.Cut(requests.Text(), " ")
		go call(number, url)
	}
}
