/** Checks that ports are free before the threads that listen on them start. */
import { type AddressInfo, connect, createServer } from 'node:net'
import { CodedError } from '../../../base/errors.js'

const reserveMsMax = 1_000

/** The port, if it is free. For 0, any free one, which on Linux is reserved unless `reserves` is false. Throws 'ListenFailed'. */
export function probePort(host: string, port: number, { reserves = true } = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', (error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.code === 'EACCES' ? 'permission denied' : error.message
      reject(new CodedError('ListenFailed', `Cannot listen on ${host}:${port}: ${why}`, { cause: error, details: { host, port } }))
    })
    server.listen(port, host, () => {
      const address = server.address() as AddressInfo
      const close = (): void => void server.close(() => resolve(address.port))
      if (reserves && port === 0 && process.platform === 'linux') reserve(address, close)
      else close()
    })
  })
}

/**
 * Makes a connection that the server closes first, which leaves its port in TIME_WAIT for a minute. The kernel skips such a port when
 * it picks a free one, so no other process gets it before the actor listens. A server that names it needs SO_REUSEADDR, as Node sets.
 */
function reserve({ address: host, port }: AddressInfo, done: () => void): void {
  const socket = connect({ host, port })
  const timer = setTimeout(() => socket.destroy(), reserveMsMax)
  socket.on('error', () => {}).resume()
  socket.once('close', () => {
    clearTimeout(timer)
    done()
  })
}

/** Returns `count` consecutive ports starting at `from`, or distinct free ports if `from` is 0. Throws 'ListenFailed'. */
export async function probePorts(host: string, from: number, count: number): Promise<number[]> {
  const ports = new Set<number>()
  while (ports.size < count) ports.add(await probePort(host, from === 0 ? 0 : from + ports.size))
  return [...ports]
}
