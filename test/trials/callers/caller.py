"""A consumer on unmodified nacos-sdk-python 3. It answers each request on the port in its argument
with the response of one instance of `orders`. The SDK has no balancer, so this picks by weight."""

import asyncio
import random
import sys
import urllib.request

from aiohttp import web
from v2.nacos import ClientConfigBuilder, ListInstanceParam, NacosNamingService


def fetch(instance):
    with urllib.request.urlopen(f"http://{instance.ip}:{instance.port}/", timeout=10) as response:
        return response.read()


async def main():
    config = ClientConfigBuilder().server_address("127.0.0.1:8848").cache_dir("cache").log_dir("log")
    naming = await NacosNamingService.create_naming_service(config.build())

    async def ask(_request):
        query = ListInstanceParam(service_name="orders", healthy_only=True)
        instances = await naming.list_instances(query)
        if not instances:
            return web.Response(status=503, text="no instance")
        [chosen] = random.choices(instances, [instance.weight for instance in instances])
        return web.Response(body=await asyncio.to_thread(fetch, chosen))

    runner = web.ServerRunner(web.Server(ask))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", int(sys.argv[1])).start()
    await asyncio.Event().wait()


asyncio.run(main())
