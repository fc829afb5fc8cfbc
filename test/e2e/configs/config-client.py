"""An application with nacos-sdk-python up to 2.0: config-client.py SERVER. One line per step."""

import multiprocessing
import os
import queue
import sys

import nacos

CONTENT = "a: 1\r\nb: '中文 🦊 \x01\x02 100% a+b&c=d'\n"


def main() -> None:
    client = nacos.NacosClient(sys.argv[1], namespace="dev")
    heard = queue.Queue()
    print("publish", client.publish_config("py", "G", CONTENT))
    print("get", client.get_config("py", "G", no_snapshot=True) == CONTENT)
    client.add_config_watcher("py", "G", lambda change: heard.put(change["content"]))
    for content in ["1", "2"]:
        client.publish_config("py", "G", content)
        while heard.get(timeout=40) != content:
            pass
        print("heard", content)
    print("remove", client.remove_config("py", "G"))
    print("gone", client.get_config("py", "G", no_snapshot=True))
    sys.stdout.flush()
    # The SDK's watcher processes and threads never exit.
    for child in multiprocessing.active_children():
        child.kill()
    os._exit(0)


if __name__ == "__main__":
    main()
