const STALL = `process.on('SIGWINCH',()=>Atomics.wait(new Int32Array(new SharedArrayBuffer(4)),0,0))`

/**
 * With this `NODE_OPTIONS`, SIGWINCH stops a server's main thread for good. Its DNS threads keep
 * answering, and soon mark their answers as stale.
 */
export const STALLS_ON_SIGWINCH: string = `--import=data:text/javascript,${encodeURIComponent(STALL)}`
