/**
 * The kubelet's client for the runtime server's socket. It implements the Runtime port and reconnects automatically. While the server is
 * unreachable, calls fail with RuntimeDown. After a reconnect, an 'up' event makes the kubelet relist.
 */
import { connect, type Socket } from 'node:net'
import { CodedError, fromWire, messageOf, type WireError } from '../../../../base/errors.js'
import { wasReset } from '../../../../base/tcp-reset.js'
import type { Connection, ExecOptions, Runtime, RuntimeEvent, Session, SessionOutput } from '../runtime.js'
import { encodeFrame, type Hello, readFrames, sendFrame } from './frames.js'
import { removeLogs } from './log-file.js'
import { readLogFile } from './log-reader.js'

export interface RuntimeClientOptions {
  readonly socket: string
  readonly node: string
}

interface Pending {
  resolve(value: unknown): void
  reject(error: unknown): void
}

const reconnectDelayMs = 100

/** Connects to the runtime server on behalf of one node. */
export function connectRuntime({ socket: path, node }: RuntimeClientOptions): Runtime {
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const emit = (event: RuntimeEvent) => {
    for (const listener of listeners) listener(event)
  }
  const control = openControl(path, node, emit)
  const { call } = control
  return {
    now: () => Date.now(),
    info: () => call('info', {}),
    list: () => call('list', {}),
    watch(listener) {
      listeners.add(listener)
      control.start()
      return { cancel: () => void listeners.delete(listener) }
    },
    pullImage: (image, command, options) => call('pullImage', { image, command, options }),
    listImages: () => call('listImages', {}),
    updateSandbox: async (id, resources) => void (await call('updateSandbox', { id, resources })),
    diskUsage: (containers, directories) => call('diskUsage', { containers, directories }),
    prepareHostPath: (path, options) => call('prepareHostPath', { path, options }),
    readVolumeFile: (volume, path) => call('readVolumeFile', { volume, path }),
    runSandbox: (config) => call('runSandbox', { config }),
    mountMemory: (directory, options) => call('mountMemory', { directory, options }),
    mountLocal: (volume) => call('mountLocal', { volume }),
    bindVolume: (bind) => call('bindVolume', { bind }),
    releaseLocal: async (directory) => void (await call('releaseLocal', { directory })),
    detachDisks: (directory, losesUnsynced) => call('detachDisks', { directory, losesUnsynced }),
    expandLocal: async (volume) => void (await call('expandLocal', { volume })),
    stopSandbox: async (id) => void (await call('stopSandbox', { id })),
    removeSandbox: async (id) => void (await call('removeSandbox', { id })),
    createContainer: (sandbox, config) => call('createContainer', { sandbox, config }),
    startContainer: async (id) => void (await call('startContainer', { id })),
    updateContainer: async (id, resources) => void (await call('updateContainer', { id, resources })),
    stopContainer: async (id, graceMs) => void (await call('stopContainer', { id, graceMs })),
    removeContainer: async (id) => void (await call('removeContainer', { id })),
    async execSync(id, command, timeoutMs) {
      const result = await call<{ code: number; timedOut: boolean; stdout: string; stderr: string }>('execSync', { id, command, timeoutMs })
      return { ...result, stdout: Buffer.from(result.stdout, 'base64'), stderr: Buffer.from(result.stderr, 'base64') }
    },
    exec: (container, { command, stdin, tty, killOnClose }: ExecOptions) =>
      openSession(path, { type: 'exec', container, command, stdin, tty, killOnClose }),
    attach: (container, { stdin, tty }) => openSession(path, { type: 'attach', container, stdin, tty }),
    async dial(sandboxId, port, { tls = false } = {}) {
      const { sandboxes } = await call<Awaited<ReturnType<Runtime['list']>>>('list', {})
      const sandbox = sandboxes.find(({ id }) => id === sandboxId)
      if (!sandbox) throw new CodedError('NotFound', `sandbox "${sandboxId}" does not exist`)
      return dialTcp(sandbox.config.ip, port, tls)
    },
    readLog: readLogFile,
    removeLogs,
    stats: () => call('stats', {}),
    measure: () => call('measure', {}),
    metrics: () => call('metrics', {}),
    fileSystems: (directories) => call('fileSystems', { directories }),
    close: () => control.close(),
  }
}

/** The control connection to the runtime server: calls and events. It reconnects after start(). */
function openControl(path: string, node: string, emit: (event: RuntimeEvent) => void) {
  const pending = new Map<number, Pending>()
  let socket: Socket | undefined
  let opening: Promise<Socket> | undefined
  let last = 0
  let closed = false
  let watching = false
  const down = (reason: string) => {
    const wasUp = socket !== undefined
    socket = undefined
    opening = undefined
    for (const each of pending.values()) each.reject(new CodedError('RuntimeDown', `Cannot reach the container runtime: ${reason}`))
    pending.clear()
    if (wasUp) emit({ type: 'down', reason })
    if (!closed && watching) setTimeout(() => void open().catch(() => {}), reconnectDelayMs).unref()
  }
  const open = (): Promise<Socket> =>
    (opening ??= new Promise((resolve, reject) => {
      const connection = connect(path)
      let reason = 'the connection was closed'
      connection.once('connect', () => {
        socket = connection
        sendFrame(connection, { type: 'control', node } satisfies Hello)
        resolve(connection)
        emit({ type: 'up' })
      })
      connection.on('error', (error) => {
        reason = error.message
        reject(new CodedError('RuntimeDown', `Cannot reach the container runtime: ${reason}`))
      })
      connection.once('close', () => down(reason))
      readFrames(connection, ({ header }) => {
        if (header['type'] === 'event') return emit(header['event'] as RuntimeEvent)
        const waiting = pending.get(header['id'] as number)
        pending.delete(header['id'] as number)
        if (header['type'] === 'result') waiting?.resolve(header['value'])
        else waiting?.reject(fromWire(header['error'] as WireError))
      })
    }))
  return {
    start() {
      watching = true
      void open().catch(() => {})
    },
    async call<T>(method: string, params: object): Promise<T> {
      const to = socket ?? (await open())
      const id = ++last
      return new Promise<T>((resolve, reject) => {
        pending.set(id, { resolve: resolve as (value: unknown) => void, reject })
        sendFrame(to, { type: 'call', id, method, params })
      })
    },
    close() {
      closed = true
      socket?.destroy()
    },
  }
}

async function openSession(path: string, hello: Hello): Promise<Session> {
  const socket = connect(path)
  await new Promise<void>((resolve, reject) => {
    socket.once('connect', resolve)
    socket.once('error', (error) => reject(new CodedError('RuntimeDown', `Cannot reach the container runtime: ${error.message}`)))
  })
  sendFrame(socket, hello)
  return {
    output: sessionOutput(socket),
    // The output reports a lost connection.
    write: (bytes) => new Promise((resolve) => socket.write(encodeFrame({ type: 'stdin' }, bytes), () => resolve())),
    end: () => void sendFrame(socket, { type: 'stdin-end' }),
    resize: (width, height) => void sendFrame(socket, { type: 'resize', width, height }),
    detach: () => void (socket.writable && socket.end(encodeFrame({ type: 'detach' }))),
    close: () => void socket.destroy(),
  }
}

/** Yields a session's output frames. The socket is paused while more than 32 items are queued. */
async function* sessionOutput(socket: Socket): AsyncGenerator<SessionOutput> {
  const queue: SessionOutput[] = []
  let isClosed = false
  let wake = () => {}
  readFrames(socket, ({ header, payload }) => {
    const type = header['type']
    if (type === 'stdout' || type === 'stderr') queue.push({ type, bytes: new Uint8Array(payload) })
    else if (type === 'exit')
      queue.push({ type, code: Number(header['code']), ...(typeof header['message'] === 'string' ? { message: header['message'] } : {}) })
    if (queue.length > 32) socket.pause()
    wake()
  })
  socket.on('error', () => {})
  socket.once('close', () => {
    isClosed = true
    wake()
  })
  try {
    while (true) {
      const item = queue.shift()
      if (item) {
        if (queue.length < 8) socket.resume()
        yield item
        if (item.type === 'exit') return
      } else if (isClosed) return yield { type: 'exit', code: 137, message: 'the container runtime went away' }
      else await new Promise<void>((resolve) => (wake = resolve))
    }
  } finally {
    socket.destroy()
  }
}

export async function dialTcp(host: string, port: number, tls: boolean): Promise<Connection> {
  // TLS is loaded on demand, because few pods need it and it would slow every kubelet's start.
  const socket = tls
    ? (await import('node:tls')).connect({ host, port, rejectUnauthorized: false })
    : connect({ host, port, allowHalfOpen: true })
  await new Promise<void>((resolve, reject) => {
    socket.once(tls ? 'secureConnect' : 'connect', resolve)
    socket.once('error', (error) => reject(new CodedError('NotFound', `dial tcp4 ${host}:${port}: ${error.message}`)))
  })
  return connectionOf(socket)
}

export function connectionOf(socket: Socket): Connection {
  socket.on('error', () => {})
  return {
    input: inputOf(socket),
    write: (bytes) =>
      new Promise((resolve, reject) =>
        socket.write(bytes, (error) => (error ? reject(new CodedError('ActorDown', error.message)) : resolve())),
      ),
    end: () => void socket.end(),
    close: () => void socket.destroy(),
  }
}

/** The end of the input leaves the other direction open. */
async function* inputOf(socket: Socket): AsyncGenerator<Uint8Array> {
  try {
    yield* socket.iterator({ destroyOnReturn: false })
    if (wasReset(socket)) throw socket.errored
  } catch (cause) {
    throw new CodedError('ActorDown', `the connection to the pod broke: ${messageOf(cause)}`, { cause })
  }
}
