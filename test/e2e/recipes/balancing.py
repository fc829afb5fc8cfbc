"""Starts two gRPC servers and reports which of them serve 20 calls to a DNS name."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

for host in ("127.0.0.2", "127.0.0.3"):
    answer = grpc.unary_unary_rpc_method_handler(lambda _ask, _context, host=host: host.encode())
    server = grpc.server(ThreadPoolExecutor(2))
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("t", {"who": answer}),))
    server.add_insecure_port(f"{host}:8080")
    server.start()

config = json.dumps({"loadBalancingConfig": [{"round_robin": {}}]})
channel = grpc.insecure_channel(sys.argv[1], options=[("grpc.service_config", config)])
who = channel.unary_unary("/t/who")
seen = {who(b"", wait_for_ready=True, timeout=120).decode() for _ in range(20)}
print(" ".join(sorted(seen)))
