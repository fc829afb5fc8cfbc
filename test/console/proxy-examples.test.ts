import { expect, test } from 'vitest'
import { proxyExample } from '../../src/console/pages/service-detail/proxy-examples.ts'
import { recipe } from '../support/recipe.ts'

const SERVICE = { dns: 'orders.nacos', instances: [{ ip: '10.0.0.11', port: 8080 }] }
const SERVER = { address: '10.0.0.1', port: 5300 }
const COMMENTS = { lookupPerRequest: 'a comment', ignoresSplits: 'a comment' }

/** Returns the lines without indentation, comments and closing braces. */
function directivesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && line !== '}' && !line.startsWith('#'))
}

test.for([
  { proxy: 'HAProxy', name: 'haproxy', enclosing: [] },
  { proxy: 'nginx ≥ 1.27.3', name: 'nginx-srv', enclosing: [] },
  { proxy: 'nginx < 1.27.3', name: 'nginx', enclosing: ['server {', 'listen 8080;'] },
  { proxy: 'Caddy', name: 'caddy', enclosing: [':8080 {'] },
] as const)("the example for $proxy is the manual's recipe", ({ proxy, name, enclosing }) => {
  const example = proxyExample(proxy, SERVICE, SERVER, COMMENTS)
    .replaceAll('orders-nacos', 'orders')
    .replaceAll('$service', '$orders')
  const omitted = new Set<string>(enclosing)
  const manual = directivesOf(recipe(name, SERVER.address, SERVER.port))

  expect(directivesOf(example)).toEqual(manual.filter((line) => !omitted.has(line)))
})
