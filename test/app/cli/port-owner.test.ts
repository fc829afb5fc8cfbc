import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { findPortOwner } from '../../../src/app/cli/port-owner.ts'

const SELF = new RegExp(`\\S \\(pid ${process.pid}\\)$`)

test('the program that listens on a TCP port is named', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  expect(findPortOwner(port, 'tcp')).toMatch(SELF)
  expect(findPortOwner(port, 'tcp')).not.toContain('MainThread')
  expect(findPortOwner(port, 'udp')).toBe(undefined)
})

test('file descriptors closed during the scan do not hide the port', async () => {
  // The descriptor used to list open files gets a lower number than the socket and is closed after
  // the listing.
  const below = Array.from({ length: 20 }, () => openSync('/dev/null', 'r'))
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  for (const file of below) closeSync(file)
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  expect(findPortOwner(port, 'tcp')).toMatch(SELF)
})

test('the program that holds a UDP port is named', async () => {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const { port } = socket.address()
  expect(findPortOwner(port, 'udp')).toMatch(SELF)
  expect(findPortOwner(port, 'tcp')).toBe(undefined)
  socket.close()
})

test('an unused port has no owner', () => {
  expect(findPortOwner(1, 'tcp')).toBe(undefined)
})
