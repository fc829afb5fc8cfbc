"""`caller.py LIBRARY CLIENTS PAUSE_MS NAME…`: a caller on requests, httpx or grpcio. See ../README.md."""

import os
import sys
import threading
import time
from collections.abc import Callable

type Call = Callable[[], str]


def connect_requests(name: str) -> Call:
    import requests

    session = requests.Session()
    return lambda: session.post(f"http://{name}:8080/").text


def connect_httpx(name: str) -> Call:
    import httpx

    client = httpx.Client()
    return lambda: client.post(f"http://{name}:8080/").text


def connect_grpcio(name: str) -> Call:
    import grpc

    check = grpc.insecure_channel(f"dns:///{name}:8080").unary_unary("/grpc.health.v1.Health/Check")
    return lambda: dict(check.with_call(b"")[1].initial_metadata())["address"]


def keep_calling(name: str, call: Call, pause_ms: int) -> None:
    while True:
        try:
            result = call()
        except Exception as error:
            result = f"failed: {error!r}"
        # One write for each line keeps the lines of the threads apart.
        os.write(1, f"{name} {' '.join(result.split())}\n".encode())
        time.sleep(pause_ms / 1000)


library, clients, pause_ms, *names = sys.argv[1:]
connect = {"requests": connect_requests, "httpx": connect_httpx, "grpcio": connect_grpcio}[library]
for name in names * int(clients):
    threading.Thread(target=keep_calling, args=(name, connect(name), int(pause_ms))).start()
threading.Event().wait()
