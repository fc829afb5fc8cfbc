import { statfsSync } from 'node:fs'

export interface DiskSpace {
  readonly freeBytes: number
  readonly totalBytes: number
}

/** Returns the space on the disk of `path`, or undefined if the file system does not tell. */
export function readDiskSpace(path: string): DiskSpace | undefined {
  try {
    const { bavail, blocks, frsize } = statfsSync(path)
    return { freeBytes: bavail * frsize, totalBytes: blocks * frsize }
  } catch {
    return undefined
  }
}
