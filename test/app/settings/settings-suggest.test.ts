import { expect, test } from 'vitest'
import { didYouMean } from '../../../src/app/settings/suggest.ts'
import { editDistance } from '../../../src/kernel/edit-distance.ts'

test.each([
  ['', '', 0],
  ['ttl', 'ttl', 0],
  ['ttl', 'tl', 1],
  ['lisen', 'listen', 1],
  ['prot', 'port', 1],
  ['kitten', 'sitting', 3],
])('the edit distance from %j to %j is %i', (a, b, distance) => {
  expect(editDistance(a, b)).toBe(distance)
  expect(editDistance(b, a)).toBe(distance)
  expect(editDistance(a, b, distance)).toBe(distance)
  expect(editDistance(a, b, distance - 1)).toBe(Infinity)
})

test.each([
  ['dns.prot', ', did you mean dns.port?'],
  ['server.ttl', ', did you mean dns.ttl?'],
  ['dns.colour', ''],
  ['x'.repeat(10_000), ''],
])('the suggestion for %.20s is %j', (name, guess) => {
  expect(didYouMean(name, ['dns.port', 'dns.ttl', 'server.listen'])).toBe(guess)
})
