/**
 * A program that runs inside a network namespace, opens sockets there and passes them to its parent. A socket stays in the
 * namespace where it was created, so no traffic goes through this process. The parent is namespace-sockets.ts.
 */
import type { SendHandle } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { connect, createServer } from 'node:net'

export interface SocketRequest {
  readonly id: number
  readonly type: 'connect' | 'listen' | 'udp'
  readonly host: string
  readonly port: number
  readonly localAddress: string | undefined
}

export interface SocketResponse {
  readonly id: number
  readonly error?: { readonly code: string | undefined; readonly message: string }
}

const connectTimeoutMs = 30_000

function open({ id, type, host, port, localAddress }: SocketRequest): void {
  const fail = ({ code, message }: NodeJS.ErrnoException) => process.send?.({ id, error: { code, message } })
  const pass = (handle: SendHandle, sent?: () => void) => process.send?.({ id }, handle, {}, sent)
  try {
    if (type === 'connect') {
      // Paused, or this process would read the greeting of a server that speaks first.
      const socket = connect({ host, port, localAddress, noDelay: true, timeout: connectTimeoutMs }).pause().on('error', fail)
      socket.once('timeout', () => socket.destroy(Object.assign(new Error(`connect ETIMEDOUT ${host}:${port}`), { code: 'ETIMEDOUT' })))
      socket.once('connect', () => pass(socket.setTimeout(0)))
    } else if (type === 'listen') {
      const server = createServer((early) => early.destroy()).on('error', fail)
      server.listen(port, host, () => pass(server, () => server.close()))
    } else {
      const socket = createSocket('udp4').on('error', fail)
      socket.bind(port, host, () => pass(socket, () => socket.close()))
    }
  } catch (error) {
    fail(error as Error)
  }
}

process.on('message', open).on('disconnect', () => process.exit())
