import { parentPort, type MessagePort } from 'node:worker_threads'

/** A request to run a module's `serve(port, data)` export in the thread. */
export interface ServeRequest {
  readonly href: string
  readonly port: MessagePort
  readonly data: unknown
}

interface ThreadModule {
  readonly serve: (port: MessagePort, data: unknown) => void
}

async function load({ href, port, data }: ServeRequest): Promise<void> {
  const { serve }: ThreadModule = await import(href)
  serve(port, data)
}

// An empty message ends the thread.
parentPort?.on('message', (request: ServeRequest | undefined) => {
  if (request === undefined) parentPort?.close()
  else void load(request)
})
