/** A proxy that runs a recipe of docs/dns/load-balancers.md. */
export interface Balancer {
  /** The name of the recipe. */
  readonly name: string
  readonly command: readonly [program: string, ...argsBeforeFile: string[]]
  /** Completes the recipe, so that the balancer listens on `front`. */
  readonly complete: (recipe: string, front: number) => string
}

const TEMP_PATHS = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']

export const HAPROXY: Balancer = {
  name: 'haproxy',
  command: ['/usr/sbin/haproxy', '-db', '-f'],
  complete: (text, front) => `defaults
    mode http
    timeout connect 5s
    timeout client 5s
    timeout server 5s
    ${text.replace('orders 10 ', 'orders 200 ')}
    frontend front
    bind 127.0.0.1:${front}
    default_backend orders\n`,
}

export const NGINX: Balancer = {
  name: 'nginx',
  command: ['/usr/sbin/nginx', '-e', 'stderr', '-p', '.', '-c'],
  complete: (text, front) => `daemon off; pid nginx.pid; error_log stderr; events {}
    http { access_log off; ${TEMP_PATHS.map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
    ${text.replace('listen 8080', `listen ${front}`)} }`,
}

export const CADDY: Balancer = {
  name: 'caddy',
  command: ['/usr/bin/caddy', 'run', '--adapter', 'caddyfile', '--config'],
  complete: (text, front) => `{\nadmin off\n}\n${text.replace(':8080 {', `:${front} {`)}`,
}
