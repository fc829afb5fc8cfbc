import autocannon from 'autocannon'
import { addressOf, nameService } from '../dns/packets.ts'

const CONNECTIONS = 64

/** Sends light heartbeats for the instances of `populate`, as fast as the server responds. */
export async function sendHeartbeats(
  httpPort: number,
  services: number,
  seconds: number,
): Promise<{ readonly sent: number; readonly failed: number }> {
  const requests = Array.from({ length: services }, (_, i) => buildHeartbeat(i + 1))
  let clients = 0
  const result = await autocannon({
    url: `http://127.0.0.1:${httpPort}`,
    connections: CONNECTIONS,
    duration: seconds,
    // Every client would encode all of them before `setupClient` gives it its own.
    requests: requests.slice(0, 1),
    verifyBody: (body) => String(body).includes('"code":10200'),
    // Give each connection its own services, or all would request the same one at once.
    setupClient: (client) => {
      const own = clients++ % CONNECTIONS
      client.setRequests(requests.filter((_, i) => i % CONNECTIONS === own))
    },
  })
  return { sent: result.requests.total + result.errors, failed: result.errors + result.mismatches }
}

function buildHeartbeat(index: number): autocannon.Request {
  const { service, group } = nameService(index)
  const name = encodeURIComponent(`${group}@@${service}`)
  const query = `serviceName=${name}&ip=${addressOf(index, 0)}&port=8080`
  return { method: 'PUT', path: `/nacos/v1/ns/instance/beat?${query}` }
}
