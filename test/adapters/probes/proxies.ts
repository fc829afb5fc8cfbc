import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasProgram, ServerProcess } from '../../support/databases/process.ts'
import { freePort } from '../../support/free-port.ts'

const HAPROXY = '/usr/sbin/haproxy'
const STREAM_MODULE = '/usr/lib/nginx/modules/ngx_stream_module.so'

export const HAS_PROXIES: boolean = hasProgram(HAPROXY) && existsSync(STREAM_MODULE)

interface Proxy extends AsyncDisposable {
  readonly port: number
}

interface ProxySpec {
  readonly argv: readonly string[]
  readonly ready: RegExp
  readonly config: (listen: string, target: string) => string
}

const NGINX = {
  argv: ['nginx', '-e', 'stderr', '-p', '.', '-c'],
  // nginx logs its limits after it has opened its sockets.
  ready: /RLIMIT_NOFILE/,
}
const NGINX_MAIN =
  'daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}'
const TEMP_PATHS = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']

type ProxyKind = 'haproxy' | 'nginx stream' | 'nginx grpc'

const PROXIES: Readonly<Record<ProxyKind, ProxySpec>> = {
  haproxy: {
    argv: [HAPROXY, '-d', '-f'],
    ready: /as the polling mechanism/,
    config: (listen, target) => `listen front
      bind ${listen}
      timeout connect 30s
      timeout client 30s
      timeout server 30s
      retries 0
      server a ${target}\n`,
  },
  'nginx stream': {
    ...NGINX,
    config: (listen, target) => `load_module ${STREAM_MODULE}; ${NGINX_MAIN}
      stream { server { listen ${listen}; proxy_pass ${target}; } }`,
  },
  /** Passes on gRPC without TLS, but only for the virtual host `shop.test`. */
  'nginx grpc': {
    ...NGINX,
    config: (listen, target) => `${NGINX_MAIN}
      http {
        access_log off; ${TEMP_PATHS.map((name) => `${name}_temp_path ${name};`).join(' ')}
        server { listen ${listen} http2; return 404; }
        server { listen ${listen}; server_name shop.test; location / { grpc_pass ${target}; } }
      }`,
  },
}

/** Starts a proxy in front of a port of 127.0.0.1. */
export async function startProxy(kind: ProxyKind, target: number): Promise<Proxy> {
  const { argv, ready, config } = PROXIES[kind]
  const dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-proxy-'))
  const port = await freePort()
  const file = join(dir.path, 'proxy.conf')
  writeFileSync(file, config(`127.0.0.1:${port}`, `127.0.0.1:${target}`))
  const server = new ServerProcess()
  await server.start([...argv, file], ready, { cwd: dir.path })
  return {
    port,
    async [Symbol.asyncDispose]() {
      await server.stop('SIGKILL')
      dir.remove()
    },
  }
}
