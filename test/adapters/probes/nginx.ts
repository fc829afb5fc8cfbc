import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasProgram, ServerProcess } from '../../support/databases/process.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { freePort } from '../../support/free-port.ts'

export const HAS_NGINX: boolean = hasProgram('nginx') && hasOpenssl

interface Nginx extends AsyncDisposable {
  readonly port: number
  /** The path of the self-signed certificate for `localhost` and 127.0.0.1. */
  readonly cert: string
}

/**
 * Starts nginx with TLS on the given addresses. It returns 200 for the host `localhost`, else 421.
 */
export async function startNginx(addresses: readonly string[] = ['127.0.0.1']): Promise<Nginx> {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-nginx-'))
  const { cert, key } = makeCertificate(dir)
  const port = await freePort()
  const listen = addresses.map((address) => `listen ${address}:${port} ssl;`).join(' ')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const config = `daemon off; master_process off; pid nginx.pid; error_log stderr notice;
    events { worker_connections 4096; }
    http {
      access_log off; ${temporary.map((name) => `${name}_temp_path ${name};`).join(' ')}
      ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate ${cert}; ssl_certificate_key ${key};
      server { ${listen} return 421; }
      server { ${listen} server_name localhost; return 200; }
    }`
  writeFileSync(join(dir, 'nginx.conf'), config)
  const server = new ServerProcess()
  // nginx logs its limits after it has opened its sockets.
  await server.start(['nginx', '-e', 'stderr', '-p', dir, '-c', 'nginx.conf'], /RLIMIT_NOFILE/)
  return {
    port,
    cert,
    async [Symbol.asyncDispose]() {
      await server.stop('SIGKILL')
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
