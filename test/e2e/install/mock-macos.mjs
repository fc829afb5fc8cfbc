// Preloaded into every thread. Imitates the differences of Node on macOS that matter to Cairn.
import dgram from 'node:dgram'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import os from 'node:os'

Object.defineProperty(process, 'platform', { value: 'darwin' })

const getBuiltinModule = process.getBuiltinModule.bind(process)
process.getBuiltinModule = (name) => (name === 'node:ffi' ? undefined : getBuiltinModule(name))

function rejectReusePort(options) {
  if (options?.reusePort) throw Object.assign(new Error('ENOTSUP'), { code: 'ENOTSUP' })
}
const { createSocket } = dgram
dgram.createSocket = (options, ...rest) => {
  rejectReusePort(options)
  return createSocket(options, ...rest)
}
net.Server.prototype.listen = new Proxy(Reflect.get(net.Server.prototype, 'listen'), {
  apply(listen, server, args) {
    rejectReusePort(args[0])
    return Reflect.apply(listen, server, args)
  },
})
os.availableParallelism = () => 8
syncBuiltinESMExports()
