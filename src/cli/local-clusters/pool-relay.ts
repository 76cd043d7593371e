/**
 * The address at which one lease reaches an API server. It closes with the lease, so an operator, watch or token that a test file leaves
 * behind finds the cluster stopped, whatever its credentials. TLS passes through unchanged.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'

const host = '127.0.0.1'

/** Returns the URL. `usedPorts` holds the ports of the cluster's earlier leases, and gains this one. */
export async function openRelay(target: string, usedPorts: Set<number>, signal: AbortSignal): Promise<string> {
  const socketOptions = { noDelay: true, allowHalfOpen: true }
  const open = new Set<{ destroy(): void }>()
  const server = createServer(socketOptions, (client) => {
    const upstream = connect({ ...socketOptions, host, port: Number(new URL(target).port) })
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      open.add(from)
      from.on('error', () => to.destroy()).on('close', () => open.delete(from))
      from.pipe(to)
    }
  })
  await once(server.listen(0, host), 'listening')
  const close = (): void => {
    server.close()
    for (const socket of open) socket.destroy()
  }
  const { port } = server.address() as AddressInfo
  if (signal.aborted || usedPorts.has(port)) {
    close()
    signal.throwIfAborted()
    return openRelay(target, usedPorts, signal)
  }
  usedPorts.add(port)
  signal.addEventListener('abort', close)
  return `https://${host}:${port}`
}
