import { closeSync } from 'node:fs'

/** Linux's default for `fs.nr_open`. Only the pages that are written take memory. */
const DESCRIPTORS_MAX = 1 << 20

/**
 * Lists, in shared memory, the descriptors that must be closed when a thread ends. Node closes only
 * those that it has opened itself.
 */
export class DescriptorTable {
  readonly buffer: SharedArrayBuffer
  readonly #isOpen: Uint8Array

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(DESCRIPTORS_MAX)) {
    this.buffer = buffer
    this.#isOpen = new Uint8Array(buffer)
  }

  add(fd: number): void {
    this.#isOpen[fd] = 1
  }

  /** Call this before closing `fd`, whose number another thread can reuse at once. */
  delete(fd: number): void {
    this.#isOpen[fd] = 0
  }

  /** Closes the listed descriptors. Their thread must have ended. */
  closeAll(): void {
    for (let fd = this.#isOpen.indexOf(1); fd >= 0; fd = this.#isOpen.indexOf(1, fd)) {
      this.delete(fd)
      closeSync(fd)
    }
  }
}
