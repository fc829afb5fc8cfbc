// Stands in for a pager: prints a line for each firing alert that Alertmanager sends.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { describeFiring } from '../monitoring/watchers.ts'

createServer((request, response) => {
  void json(request).then((body) => {
    for (const line of describeFiring(body)) console.log(line)
    return response.end()
  })
}).listen(5001, '127.0.0.1')
