"""See ../README.md. Unmodified nacos-sdk-python 3, from PyPI: gRPC."""

import asyncio
import hashlib
import os
import sys

from v2.nacos import (
    ClientConfigBuilder,
    ConfigParam,
    DeregisterInstanceParam,
    NacosConfigService,
    NacosNamingService,
    RegisterInstanceParam,
    SubscribeServiceParam,
)
from v2.nacos.common.client_config import TLSConfig


def print_line(line):
    print(line, flush=True)


async def on_config(_tenant, _group, data_id, content):
    print_line(f"received {data_id} {hashlib.md5((content or '').encode()).hexdigest()}")


async def run_config(configs, verb, data_id, file=None):
    param = ConfigParam(data_id=data_id, group="G")
    if verb == "publish":
        with open(file, encoding="utf-8", newline="") as source:
            param.content = source.read()
        return await configs.publish_config(param)
    if verb == "get":
        content = await configs.get_config(param)
        if not content:
            return False
        with open(file, "w", encoding="utf-8", newline="") as target:
            target.write(content)
        return True
    if verb == "listen":
        await configs.add_listener(data_id, "G", on_config)
        return True
    return await configs.remove_config(param)


async def run_naming(naming, verb, service, ip=None, port=None):
    if verb == "subscribe":

        async def on_change(instances):
            ips = ",".join(instance.ip for instance in instances)
            print_line(f"received {service} {len(instances)} at {ips}")

        await naming.subscribe(
            SubscribeServiceParam(service_name=service, group_name="G", subscribe_callback=on_change)
        )
        return True
    where = {"service_name": service, "group_name": "G", "ip": ip, "port": int(port)}
    if verb == "register":
        return await naming.register_instance(RegisterInstanceParam(**where, ephemeral=True))
    return await naming.deregister_instance(DeregisterInstanceParam(**where, ephemeral=True))


async def main():
    builder = ClientConfigBuilder().server_address(sys.argv[1]).namespace_id(sys.argv[2])
    if len(sys.argv) > 4:
        builder = builder.username(sys.argv[3]).password(sys.argv[4])
    if ca := os.environ.get("CLIENT_CERT"):
        key = os.environ["CLIENT_KEY"]
        builder = builder.tls_config(TLSConfig(enabled=True, ca_file=ca, cert_file=ca, key_file=key))
    config = builder.build()
    configs = await NacosConfigService.create_config_service(config)
    naming = await NacosNamingService.create_naming_service(config)
    print_line("ready")
    loop = asyncio.get_running_loop()
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        args = line.split()
        try:
            if args[0] == "leave":
                await naming.shutdown()
                print_line("true")
                continue
            is_naming = len(args) == 4 or args[0] == "subscribe"
            run = run_naming if is_naming else run_config
            print_line(str(await run(naming if is_naming else configs, *args)).lower())
        except Exception as error:
            print_line(f"error {error!r}")
    os.killpg(os.getpgid(0), 9)


if __name__ == "__main__":
    asyncio.run(main())
