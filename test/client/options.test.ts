import { describe, expect, test } from 'vitest'
import { NacosError } from '../../src/client/errors.ts'
import { parseClientOptions, type TlsOptions } from '../../src/client/options.ts'
import { formatServer } from '../../src/client/servers.ts'

describe('servers', () => {
  test.each<[string | readonly string[], readonly string[]]>([
    ['10.0.0.53', ['10.0.0.53:8848/nacos']],
    ['10.0.0.53:80, registry', ['10.0.0.53:80/nacos', 'registry:8848/nacos']],
    [
      ['a:1,b:2', 'c'],
      ['a:1/nacos', 'b:2/nacos', 'c:8848/nacos'],
    ],
    ['http://10.0.0.53:80', ['10.0.0.53:80/nacos']],
    ['HTTP://a/,http://a:8848/nacos/', ['a:8848/nacos']],
    ['https://a/registry/nacos', ['a:8848/registry/nacos']],
    ['::1,[fd00::1]:8849', ['[::1]:8848/nacos', '[fd00::1]:8849/nacos']],
  ])('%j', (input, named) => {
    const { servers } = parseClientOptions(input)
    expect(servers.map((server) => formatServer(server) + server.path)).toEqual(named)
  })

  test.each(['a:b', 'a:0', 'a:65536', 'ftp://a', '[a]:1', 'a b', 'http://', 'a?b'])(
    '%s is rejected with its text in the error',
    (text) => expect(() => parseClientOptions(text)).toThrow(`"${text}" is not a valid server`),
  )

  test.each(['http://app:secret@a', 'app:se/cr@et@a'])(
    '%s is rejected with its credentials redacted',
    (text) => {
      expect(() => parseClientOptions(text)).toThrow(/^"(http:\/\/)?…@a" is not a valid server/)
    },
  )

  test('https:// on all servers enables TLS', () => {
    expect(parseClientOptions('https://a,https://b').tls).toEqual({})
    expect(parseClientOptions('http://a').tls).toBeUndefined()
  })

  test('http:// on all servers restricts TLS to gRPC', () => {
    const [all, grpc, mixed] = ['a', 'http://a', 'http://a,b'].map((servers) => {
      return parseClientOptions(servers, { tls: true })
    })
    expect(all).toMatchObject({ tls: {}, httpTls: {} })
    expect(grpc).toMatchObject({ tls: {}, httpTls: undefined })
    expect(mixed).toMatchObject({ tls: {}, httpTls: {} })
    expect(parseClientOptions('a', { tls: true }).tls).toEqual({})
    const tls: TlsOptions = { servername: 'b' }
    expect(parseClientOptions('a', { tls }).tls).toBe(tls)
    expect(() => parseClientOptions('https://a,http://b')).toThrow(
      'must not mix https:// and http://',
    )
    expect(() => parseClientOptions('https://a', { tls: false })).toThrow('"tls" is false')
  })

  test.each([
    ['list', 'http://list:8080/nacos/serverlist'],
    ['list:80', 'http://list/nacos/serverlist'],
    ['https://list/servers?of=me', 'https://list/servers?of=me'],
  ])('the endpoint %s resolves to %s', (endpoint, url) => {
    expect(parseClientOptions([], { endpoint })).toMatchObject({ servers: [], endpoint: url })
  })
})

test('an empty string is treated as unset', () => {
  const settings = parseClientOptions('a', { namespace: '', group: '', cacheDir: '' })
  expect(settings).toMatchObject({ namespace: '', group: 'DEFAULT_GROUP', cacheDir: undefined })
})

test('without options there are defaults', () => {
  const { log, ...rest } = parseClientOptions('a', { namespace: 'public' })
  expect(log('nobody hears it')).toBeUndefined()
  expect(rest).toEqual({
    servers: [{ host: 'a', port: 8848, path: '/nacos' }],
    endpoint: undefined,
    namespace: '',
    group: 'DEFAULT_GROUP',
    login: undefined,
    tls: undefined,
    httpTls: undefined,
    cacheDir: undefined,
    timeout: 3_000,
  })
})

// JavaScript callers can pass arguments of any type.
test.each<[object, string]>([
  [{ serverAddr: 'a' }, 'Unknown option "serverAddr". Use the first argument'],
  [{ tenant: 'a' }, 'Use "namespace"'],
  [{ userName: 'a' }, 'Unknown option "userName". Use "username"'],
  [{ timeOut: 1 }, 'Use "timeout"'],
  [{ beat: 1 }, 'Valid options are namespace, group, username'],
  [{ tls: { cacert: 'a' } }, 'Unknown option "cacert"'],
  [{ tls: { rejectUnauthorised: true } }, 'Use "rejectUnauthorized"'],
  [{ tls: { rejectUnauthorized: 'false' } }, '"rejectUnauthorized" must be of type boolean'],
  [{ timeout: '3s' }, '"timeout" must be of type number'],
  [{ tls: null }, '"tls" must be of type boolean or object'],
  [{ timeout: 0 }, 'ms, got 0'],
  [{ timeout: Number.NaN }, 'ms, got NaN'],
  [{ username: 'app' }, 'both "username" and "password"'],
  [{ endpoint: 'a' }, 'Specify either servers or "endpoint"'],
])('%j is rejected with the correct usage', (options, text) => {
  const run = () => parseClientOptions('a', options)
  expect(run).toThrow(NacosError)
  expect(run).toThrow(expect.objectContaining({ code: 'INVALID' }))
  expect(run).toThrow(text)
})

test('rejects missing servers, and options passed instead of servers', () => {
  expect(() => parseClientOptions()).toThrow("A server is required: new Nacos('10.0.0.53'")
  const nothing = null as unknown as object
  expect(() => parseClientOptions('a', nothing)).toThrow(
    'The options must be an object: new Nacos(',
  )
  expect(() => parseClientOptions(' , ')).toThrow('A server is required')
  const options = { serverAddr: 'a' } as unknown as string
  expect(() => parseClientOptions(options)).toThrow('The first argument must be a string')
})
