// `grpc-server ADDRESS`: an instance on grpc-go. It answers health checks, with its address in a header.
package main

import (
	"context"
	"net"
	"os"
	"time"

	"google.golang.org/grpc"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
)

type service struct {
	health.UnimplementedHealthServer
}

func (service) Check(ctx context.Context, _ *health.HealthCheckRequest) (*health.HealthCheckResponse, error) {
	err := grpc.SetHeader(ctx, metadata.Pairs("address", os.Args[1]))
	return &health.HealthCheckResponse{Status: health.HealthCheckResponse_SERVING}, err
}

func main() {
	listener, err := net.Listen("tcp", ":8080")
	if err != nil {
		panic(err)
	}
	// recipe:age-grpc
	health.RegisterHealthServer(server, service{})
	server.Serve(listener)
}
