import type { BootedMachines } from './booted.ts'

/** Prints the body of each response, or the error. */
const CLIENT = `import http.client, sys, time
while True:
    try:
        connection = http.client.HTTPConnection('127.0.0.1', int(sys.argv[1]), timeout=5)
        connection.request('GET', '/')
        response = connection.getresponse()
        body = response.read().decode().strip()
        print(body if response.status == 200 else 'failed %d' % response.status)
    except Exception as error: print('failed', error)
    time.sleep(0.04)
`

/** Makes nginx show every request that it sends to a stopped instance, instead of repeating it. */
export const NO_RETRIES = 'proxy_next_upstream off;'

/** Sends about 25 requests per second to a local port of a machine, until that machine stops. */
export class SteadyClient {
  readonly #read: () => string

  constructor(machines: BootedMachines, name: string, port: number) {
    const file = `/srv/answers-${port}`
    machines.do(
      name,
      `cat >/srv/client-${port}.py <<'END'\n${CLIENT}END
      systemd-run -q -p StandardOutput=file:${file} python3 -u /srv/client-${port}.py ${port}`,
    )
    this.#read = () => machines.do(name, `cat ${file}`)
  }

  get answers(): readonly string[] {
    return this.#read().split('\n').slice(0, -1)
  }

  get failures(): readonly string[] {
    return this.answers.filter((line) => line.startsWith('failed'))
  }
}
