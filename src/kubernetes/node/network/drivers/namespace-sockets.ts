/** Opens sockets in another network namespace. Node has no setns(2), so a helper process does it; it runs only while it is in use. */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket as UdpSocket } from 'node:dgram'
import type { EventEmitter } from 'node:events'
import type { Server, Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import type { Address } from '../protocol.js'
import type { SocketRequest, SocketResponse } from './socket-helper.js'

/** Errors carry the system's `code`. */
export interface NamespaceSockets {
  connect(address: Address, localAddress?: string): Promise<Socket>
  listen(address: Address): Promise<Server>
  bindUdp(address: Address): Promise<UdpSocket>
  /** Starts the helper ahead of its use. */
  prepare(): void
  /** Stops the helper. Sockets stay open. */
  close(): void
}

interface Helper {
  readonly child: ChildProcess
  readonly pending: Map<number, { resolve(handle: unknown): void; reject(error: Error): void }>
  readonly idle: NodeJS.Timeout
}

export function namespaceSockets(namespace: string, idleMs = 120_000): NamespaceSockets {
  let helper: Helper | undefined
  let lastId = 0
  function close(): void {
    clearTimeout(helper?.idle)
    helper?.child.kill('SIGKILL')
    helper = undefined
  }
  function start(): Helper {
    const program = fileURLToPath(new URL('./socket-helper.js', import.meta.url))
    const command = [process.execPath, '--max-semi-space-size=1', '--v8-pool-size=1', program]
    const child = spawn('nsenter', [`--net=${namespace}`, ...command], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      env: { PATH: process.env['PATH'] },
    })
    const pending: Helper['pending'] = new Map()
    const idle: NodeJS.Timeout = setTimeout(() => (pending.size > 0 ? idle.refresh() : close()), idleMs).unref()
    const ended = (cause: unknown) => {
      if (helper?.child === child) close()
      for (const { reject } of pending.values()) reject(new Error(`The socket helper in ${namespace} exited (${cause})`))
    }
    child.on('error', ended).once('exit', (code, signal) => ended(signal ?? code))
    child.on('message', ({ id, error }: SocketResponse, handle?: EventEmitter) => {
      if (handle) pending.get(id)?.resolve(handle.on('error', () => {}))
      else pending.get(id)?.reject(Object.assign(new Error('The socket was closed'), error))
      pending.delete(id)
    })
    return { child, pending, idle }
  }
  function open<Handle>(type: SocketRequest['type'], { host, port }: Address, localAddress?: string): Promise<Handle> {
    return new Promise((resolve, reject) => {
      helper ??= start()
      helper.idle.refresh()
      helper.pending.set(++lastId, { resolve, reject })
      helper.child.send({ id: lastId, type, host, port, localAddress } satisfies SocketRequest)
    })
  }
  return {
    connect: async (address, localAddress) => Object.assign(await open<Socket>('connect', address, localAddress), { allowHalfOpen: true }),
    listen: (address) => open('listen', address),
    bindUdp: (address) => open('udp', address),
    prepare() {
      helper ??= start()
      helper.idle.refresh()
    },
    close,
  }
}
