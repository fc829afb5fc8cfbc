"""`writer.py LIBRARY NAME PORT`: writes to a database through a pool with its default settings.
It prints the results as a caller does. See ../README.md."""

import sys
import time

library, name, port = sys.argv[1:]

if library == "psycopg":
    from psycopg_pool import ConnectionPool

    pool = ConnectionPool(f"postgresql://app:secret@{name}:{port}/postgres", open=True)

    def write() -> str:
        with pool.connection() as connection:
            connection.execute("insert into writes values (1)")
            return connection.info.hostaddr

else:
    import redis

    client = redis.Redis(name, int(port))

    def write() -> str:
        _, settings = client.pipeline().incr("writes").config_get("bind").execute()
        return settings["bind"]


while True:
    try:
        result = write()
    except Exception as error:
        result = f"failed: {error!r}"
    print(name, result, flush=True)
    time.sleep(0.2)
