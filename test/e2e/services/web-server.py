"""A web server that keeps connections open, in which each connection takes a worker.

usage: web-server.py WORKERS IDLE_SECONDS

It prints its port, and then a line for each check. An idle timeout of 0 means none. SIGTERM stops
it gracefully: it closes its port, and then waits until its workers have finished their connections.
"""

import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

workers, idle_seconds = map(int, sys.argv[1:])
pool = ThreadPoolExecutor(workers)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = idle_seconds or None

    def do_GET(self):
        if self.path == "/healthz":
            sys.stdout.write(f"check with {self.headers['Connection']}\n")
            sys.stdout.flush()
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_):
        pass


class PooledServer(HTTPServer):
    def process_request(self, request, address):
        pool.submit(super().process_request, request, address)


server = (HTTPServer if workers == 1 else PooledServer)(("127.0.0.1", 0), Handler)
signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
print(f"port {server.server_port}", flush=True)
server.serve_forever(poll_interval=0.05)
server.server_close()
pool.shutdown()
