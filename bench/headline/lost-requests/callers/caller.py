"""Calls URLs with urllib, which tries each address in turn. caller.ts describes the protocol."""

import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException

# The limit applies to each address, and then to the response.
TIMEOUT_SECONDS = 2
# Enough threads that the requests to a silent instance delay no others.
THREADS_MAX = 500

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def report(line: str) -> None:
    sys.stdout.buffer.write(f"{line}\n".encode())
    sys.stdout.buffer.flush()


def call(number: str, url: str) -> None:
    try:
        with opener.open(url, timeout=TIMEOUT_SECONDS) as response:
            report(f"{number} {response.read().decode()}")
    except (OSError, HTTPException):
        report(number)


with ThreadPoolExecutor(THREADS_MAX) as threads:
    report("ready")
    for request in sys.stdin:
        threads.submit(call, *request.split())
