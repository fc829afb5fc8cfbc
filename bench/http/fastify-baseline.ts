import { fastify } from 'fastify'

// A Fastify server with a single handler, as the baseline cost of a request. `node fastify-baseline.ts PORT
// BYTES` responds to every path with BYTES characters.

const [port = 0, bytes = 0] = process.argv.slice(2).map(Number)
const body = 'x'.repeat(bytes)
const server = fastify()
server.all('/*', (_request, reply) => {
  void reply.header('content-type', 'text/plain;charset=UTF-8').send(body)
})
server.addContentTypeParser('*', { parseAs: 'string' }, (_request, form, done) => done(null, form))
await server.listen({ port, host: '127.0.0.1' })
