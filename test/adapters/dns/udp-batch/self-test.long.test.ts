import { describe, expect, test } from 'vitest'
import { CMSG, MMSGHDR, openLibc, SYS } from '../../../../src/adapters/libc/libc.ts'
import type { Libc } from '../../../../src/adapters/libc/libc.ts'
import { selfTestBatchEngine } from '../../../../src/adapters/dns/udp-batch/self-test.ts'
import { LibcProxy } from './libc-proxy.ts'
import { isBatchEngineAvailable } from './availability.ts'

type Calls = Partial<Libc['functions']>

/** Runs the self-test with the system calls replaced by `make`. */
function testWith(make: (proxy: LibcProxy) => Calls): string | undefined {
  return selfTestBatchEngine(() => new LibcProxy(openLibc(), make).libc)
}

/**
 * Returns a `recvmmsg` replacement that corrupts each header, simulating a different struct layout.
 */
function spoilReceived(spoil: (header: DataView, between: LibcProxy) => void) {
  return (proxy: LibcProxy): Calls => ({
    recvmmsg: (fd, to, n, flags, timeout) => {
      const count = proxy.real.recvmmsg(fd, to, n, flags, timeout)
      for (let i = 0; i < count; i++) spoil(proxy.at(to + BigInt(i * MMSGHDR.SIZE)), proxy)
      return count
    },
  })
}

/** Dereferences a pointer field of a header. */
function deref(header: DataView, field: number, proxy: LibcProxy): DataView {
  return proxy.at(header.getBigUint64(field, true))
}

function refuse(): Libc {
  throw new Error('no FFI for you')
}

// All engine tests are skipped where the engine does not work, so CI must check that it does.
test.runIf(isBatchEngineAvailable || process.env['CI'] === 'true')(
  'the batched engine works on this machine',
  () => {
    expect(selfTestBatchEngine()).toBeUndefined()
  },
)

describe.runIf(isBatchEngineAvailable)('the self-test', () => {
  test('passes on this machine', () => {
    expect(selfTestBatchEngine()).toBeUndefined()
  })

  test('passes through a proxy that changes nothing', () => {
    expect(testWith(() => ({}))).toBeUndefined()
  })

  test('reports why libc is unavailable', () => {
    expect(selfTestBatchEngine(refuse)).toBe('no FFI for you')
  })

  test.each<[string, (between: LibcProxy) => Calls, RegExp]>([
    ['no socket', (proxy) => ({ socket: () => proxy.fail(SYS.EPERM) }), /^socket: EPERM$/],
    ['no option', (proxy) => ({ setsockopt: () => proxy.fail(SYS.EPERM) }), /^setsockopt: EPERM$/],
    [
      'no recvmmsg',
      (proxy) => ({ recvmmsg: () => proxy.fail(38) }),
      /^IPv4: 0 of 3 datagrams arrived/,
    ],
    [
      'no permission for it',
      (proxy) => ({ recvmmsg: () => proxy.fail(SYS.EPERM) }),
      /0 of 3 datagrams arrived/,
    ],
    ['no sendmmsg', (proxy) => ({ sendmmsg: () => proxy.fail(38) }), /send failed: errno 38$/],
    [
      'a count that is too small',
      (proxy) => ({ recvmmsg: (...all) => Math.min(2, proxy.real.recvmmsg(...all)) }),
      /2 of 3 datagrams arrived/,
    ],
    [
      'a message that is reported as sent but is not',
      (proxy) => ({
        sendmmsg: (fd, from, n, flags) => 1 + proxy.real.sendmmsg(fd, from, n - 1, flags),
      }),
      /arrived$/,
    ],
    [
      'a length at the wrong offset',
      spoilReceived((header) => {
        header.setUint32(MMSGHDR.LENGTH + 4, header.getUint32(MMSGHDR.LENGTH, true), true)
        header.setUint32(MMSGHDR.LENGTH, 0, true)
      }),
      /wrong datagram length/,
    ],
    [
      'unexpected flags',
      spoilReceived((header) => header.setUint32(MMSGHDR.FLAGS, SYS.MSG_TRUNC, true)),
      /wrong datagram length/,
    ],
    [
      'received bytes at the wrong offset',
      spoilReceived((header, proxy) => {
        const octets = deref(deref(header, MMSGHDR.VECTOR, proxy), 0, proxy)
        octets.setUint8(11, 0)
      }),
      /a datagram was corrupted/,
    ],
    [
      'a wrong source port',
      spoilReceived((header, proxy) => {
        const name = deref(header, MMSGHDR.NAME, proxy)
        name.setUint16(2, name.getUint16(2) ^ 1)
      }),
      /wrong source port/,
    ],
    [
      'no destination address',
      spoilReceived((header) => header.setUint32(MMSGHDR.CONTROL_LENGTH, 0, true)),
      /wrong destination address/,
    ],
    [
      'a wrong destination address',
      spoilReceived((header, proxy) => {
        const control = deref(header, MMSGHDR.CONTROL, proxy)
        for (let k = 0; k < 12; k++) control.setUint8(CMSG.DATA + k, 9)
      }),
      /wrong destination address/,
    ],
    [
      'a write past the slot',
      spoilReceived((header, proxy) => {
        deref(deref(header, MMSGHDR.VECTOR, proxy), 0, proxy).setUint8(4_096 + 64, 1)
      }),
      /memory was overwritten/,
    ],
  ])('reports the failure: %s', (_, make, expected) => {
    expect(testWith(make)).toMatch(expected)
  })

  test('passes without UDP segmentation offload', () => {
    let refused = 0
    const fault = testWith((proxy) => ({
      sendmmsg: (fd, from, n, flags) => {
        if (!proxy.isSegmented(from)) return proxy.real.sendmmsg(fd, from, n, flags)
        refused++
        return proxy.fail(SYS.EIO)
      },
    }))
    expect(fault).toBeUndefined()
    expect(refused).toBeGreaterThan(0)
  })

  test('closes the sockets that it opened', () => {
    let open = 0
    testWith((proxy) => ({
      socket: (...all) => {
        open++
        return proxy.real.socket(...all)
      },
      close: (fd) => {
        open--
        return proxy.real.close(fd)
      },
      recvmmsg: () => -1,
    }))
    expect(open).toBe(0)
  })
})

test.runIf(isBatchEngineAvailable)('a host that forbids epoll fails the self-test', () => {
  const { libc } = new LibcProxy(openLibc(), () => ({ epoll_wait: () => -1 }))
  expect(selfTestBatchEngine(() => libc)).toBe('cannot wait for sockets with epoll')
})
