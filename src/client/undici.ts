import { isIP } from 'node:net'
import {
  Agent,
  fetch as fetchWithUndici,
  FormData,
  Request,
  type BodyInit,
  type Dispatcher,
  type RequestInit,
} from 'undici'
import { RetryingDispatch, type InstanceFinder } from './retrying-dispatch.ts'

/** Enough for one lost packet. Undici's 10 s would delay the retry on another instance. */
const CONNECT_TIMEOUT_MS = 2_500

export interface FetchOptions {
  /** The undici dispatcher that sends the requests, such as `new Agent({ connect: { ca } })`. */
  readonly dispatcher?: Dispatcher | undefined
}

/**
 * The type of the global `fetch`, or of undici's `fetch` if no global one is declared. The global
 * type is preferred because libraries that take a custom `fetch` require it.
 */
export type Fetch = typeof globalThis extends { fetch: infer F } ? F : typeof fetchWithUndici

/**
 * Returns a `fetch` that resolves service names: `http://orders/42` goes to an instance of
 * `orders`, and `http://orders.shop/` to an instance in the group `shop`. A port in the URL
 * overrides the instance's port. IP addresses and `localhost` are requested directly. If an
 * instance is unreachable, another is tried. Rejects like `fetch`; the `cause` may be a
 * `NacosError`.
 */
export function fetchWith(nacos: InstanceFinder, options?: FetchOptions): Fetch
export function fetchWith(
  nacos: InstanceFinder,
  { dispatcher = new Agent({ connect: { timeout: CONNECT_TIMEOUT_MS } }) }: FetchOptions = {},
): unknown {
  const fetch: typeof fetchWithUndici = async (input, init) => {
    const typed = typeof input === 'string' ? /^https?:\/\/([^/?#:@]+)/i.exec(input)?.[1] : ''
    const resolver = dispatcher.compose((dispatch) => (options, handler) => {
      if (isDirectHost(options.origin)) return dispatch(options, handler)
      new RetryingDispatch({ nacos, originalHost: typed, dispatch, options, handler }).start()
      return true
    })
    return await fetchWithUndici(toUndiciRequest(input), {
      ...init,
      body: toUndiciBody(init?.body ?? null),
      dispatcher: resolver,
    })
  }
  return fetch
}

function isDirectHost(origin: string | URL | undefined): boolean {
  const { hostname } = new URL(origin ?? '')
  return hostname === 'localhost' || isIP(hostname.replace(/^\[(.*)\]$/, '$1')) !== 0
}

type Input = Parameters<typeof fetchWithUndici>[0]

/**
 * Converts Node's built-in `Request`, which the undici package does not recognize, to undici's own.
 */
function toUndiciRequest(input: Input | (RequestInit & { readonly url: string })): Input {
  const isAccepted = typeof input === 'string' || input instanceof URL || input instanceof Request
  return isAccepted ? input : new Request(input.url, input)
}

/**
 * Converts Node's built-in `FormData` to undici's own. Otherwise undici would send the class name
 * as the body.
 */
function toUndiciBody(body: BodyInit | null): BodyInit | null {
  if (!(body instanceof globalThis.FormData)) return body
  const form = new FormData()
  for (const [name, value] of body) form.append(name, value)
  return form
}
