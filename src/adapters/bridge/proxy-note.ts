import { CairnError } from '../../kernel/errors.ts'

/**
 * Names the proxy in the error of a request that Node may have sent through it. The manual has
 * operators set the proxy variables for single sign-on, but they apply to a bridge too. Without
 * this note, a proxy's refusal would look like one of the remote registry.
 */
export function withProxyNote(
  error: unknown,
  { host, isTls }: { readonly host: string; readonly isTls: boolean },
  env: NodeJS.ProcessEnv,
): unknown {
  const read = (name: string): string => env[name.toLowerCase()] || env[name] || ''
  const proxy = URL.parse(read(isTls ? 'HTTPS_PROXY' : 'HTTP_PROXY'))
  const isUsed = env['NODE_USE_ENV_PROXY'] === '1' && !isExempt(host, read('NO_PROXY'))
  if (!(error instanceof CairnError) || proxy === null || !isUsed) return error
  // Node's own message can have the proxy's URL with its password.
  const message = error.message.replaceAll(/\/\/[^/\s]*@/g, '//')
  error.message = `${message}; the proxy ${proxy.origin} applies unless NO_PROXY lists ${host}`
  return error
}

/** Knows only names and domains, so the note may also appear for an address in a listed range. */
function isExempt(host: string, noProxy: string): boolean {
  return noProxy.split(',').some((entry) => {
    const name = entry.trim().replace(/^\*?\./, '')
    return name === '*' || name === host || host.endsWith(`.${name}`)
  })
}
