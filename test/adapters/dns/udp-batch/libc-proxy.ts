import {
  MMSGHDR,
  SOCKADDR,
  type NativeBlock,
  type Libc,
} from '../../../../src/adapters/libc/libc.ts'
import {
  BATCH_DATAGRAMS,
  IN_PLACE_BYTES,
  STRIDE,
} from '../../../../src/adapters/dns/udp-batch/receive-table.ts'

type Functions = Libc['functions']

/** Proxy for libc that lets a test replace individual system calls. */
export class LibcProxy {
  readonly libc: Libc
  /** The real libc functions. */
  readonly real: Functions
  /** The injected `errno`. If undefined, the real value is used. */
  #errno: number | undefined
  readonly #blocks: NativeBlock[] = []

  /** `make` returns the functions that replace the real ones. */
  constructor(libc: Libc, make: (proxy: LibcProxy) => Partial<Functions>) {
    this.real = libc.functions
    this.libc = {
      ...libc,
      functions: { ...libc.functions, ...make(this) },
      allocate: (size) => this.#track(libc.allocate(size)),
      errno: () => this.#errno ?? libc.errno(),
    }
  }

  /** Sets `errno` and returns -1, like a failed system call. */
  fail(errno: number): number {
    this.#errno = errno
    return -1
  }

  /** Returns a view from `address` to the end of its allocated block. */
  at(address: bigint): DataView {
    for (const block of this.#blocks) {
      const offset = Number(address - block.address)
      const { buffer, byteOffset, byteLength } = block.view
      if (offset < 0 || offset >= byteLength) continue
      return new DataView(buffer, byteOffset + offset, byteLength - offset)
    }
    throw new Error('no block at that address')
  }

  /** Returns whether the message at `from` uses UDP segmentation offload. */
  isSegmented(from: bigint): boolean {
    return this.at(from).getUint32(MMSGHDR.VECTOR_COUNT, true) > 1
  }

  /** Returns the destination port of the message at `from`. */
  portOf(from: bigint): number {
    return this.at(this.at(from).getBigUint64(MMSGHDR.NAME, true)).getUint16(SOCKADDR.PORT)
  }

  /** Whether the guard bytes between the engine's slots are still zero. */
  get isIntact(): boolean {
    for (const { bytes } of this.#blocks) {
      if (bytes.length !== (BATCH_DATAGRAMS + 1) * STRIDE) continue
      for (let at = IN_PLACE_BYTES; at < bytes.length; at += STRIDE) {
        for (let k = at; k < at + STRIDE - IN_PLACE_BYTES; k++) if (bytes[k] !== 0) return false
      }
    }
    return true
  }

  #track(block: NativeBlock): NativeBlock {
    this.#blocks.push(block)
    return block
  }
}
