// `server.mjs ADDRESS`: an instance on Node.
import { createServer } from 'node:http'

const server = createServer((_request, response) => response.end(process.argv[2]))
// recipe:age-node
server.listen(8080)
