/** The runtime server's exec and attach sessions. Each has its own connection, and exec output follows the reader's backpressure. */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { messageOf } from '../../../../base/errors.js'
import { lingerMs } from '../../../../base/linger.js'
import type { ExecResult } from '../runtime.js'
import type { ContainerTable } from './container-table.js'
import { encodeFrame, type Frame, type Hello, sendFrame } from './frames.js'
import { exitOf, outputClosed } from './processes.js'

type Receiver = (frame: Frame) => void

const attachBacklogBytesMax = 16 * 1024 * 1024
const peerCheckMs = 1_000
/** A receiver gets this after the last frame of its connection. */
const closedFrame: Frame = { header: { type: 'closed' }, payload: Buffer.alloc(0) }

/** Serves an exec or attach connection. Returns the handler for the frames that follow the hello. */
export function serveSession(hello: Extract<Hello, { type: 'exec' | 'attach' }>, socket: Socket, containers: ContainerTable): Receiver {
  socket.pause()
  const opened = Promise.resolve()
    .then(() => (hello.type === 'exec' ? serveExec(hello, socket, containers) : serveAttach(hello, socket, containers)))
    .catch((error: unknown): Receiver => {
      sendFrame(socket, { type: 'exit', code: 127, message: messageOf(error) })
      socket.end()
      return () => {}
    })
    .finally(() => socket.resume())
  const deliver: Receiver = (frame) => void opened.then((receive) => receive(frame))
  // A paused socket does not see its peer close, but an empty write then fails.
  const checkPeer = () => socket.isPaused() && socket.writable && socket.writableLength === 0 && socket.write('')
  const timer = setInterval(checkPeer, peerCheckMs).unref()
  socket.once('close', () => {
    clearInterval(timer)
    deliver(closedFrame)
  })
  return deliver
}

/** Sends a command's output, and then its exit code. */
function sendOutput(child: ChildProcess, tty: boolean, socket: Socket): void {
  const forward = (stream: 'stdout' | 'stderr', source: Readable | null) => {
    source?.on('data', (chunk: Buffer) => {
      if (sendFrame(socket, { type: stream }, chunk)) return
      source.pause()
      socket.once('drain', () => source.resume())
    })
    socket.once('close', () => source?.resume())
  }
  forward('stdout', child.stdout)
  forward(tty ? 'stdout' : 'stderr', child.stderr)
  child.once('error', (error) => {
    sendFrame(socket, { type: 'exit', code: 126, message: error.message })
    socket.end()
  })
  void Promise.all([exitOf(child), outputClosed(child)]).then(([{ code }]) => {
    sendFrame(socket, { type: 'exit', code })
    socket.end()
  })
}

const controlD = '\x04'

async function serveExec(hello: Extract<Hello, { type: 'exec' }>, socket: Socket, containers: ContainerTable): Promise<Receiver> {
  const { child, kill, resize, dropsInputOnClose } = await containers.exec(containers.running(hello.container), hello)
  sendOutput(child, hello.tty, socket)
  const resume = () => socket.resume()
  child.stdin?.on('error', resume).on('close', resume).on('drain', resume)
  const isRunning = () => child.exitCode === null && child.signalCode === null
  const killIfRunning = () => isRunning() && kill()
  let inputBytes = 0
  let isDetached = false
  const hangUp = () => {
    // The terminal may still hold input.
    const lingers = hello.tty && isDetached && inputBytes > 0 && isRunning()
    if (lingers && dropsInputOnClose) child.once('exit', () => child.stdin?.destroy()).stdin?.write(controlD)
    else child.stdin?.end()
    if (lingers) setTimeout(killIfRunning, lingerMs(inputBytes)).unref()
    else if (hello.tty || hello.killOnClose) killIfRunning()
  }
  return ({ header, payload }) => {
    switch (header['type']) {
      case 'stdin':
        inputBytes += payload.length
        if (child.stdin?.writable && !child.stdin.write(payload)) socket.pause()
        return
      case 'detach':
        isDetached = true
        return
      case 'closed':
        return hangUp()
      case 'stdin-end':
        child.stdin?.end()
        return undefined
      case 'resize':
        resize(Number(header['width']), Number(header['height']))
    }
  }
}

function serveAttach(hello: Extract<Hello, { type: 'attach' }>, socket: Socket, containers: ContainerTable): Receiver {
  const entry = containers.running(hello.container)
  const stdin = hello.stdin ? entry.process?.stdin : undefined
  let isAttached = true
  const onData = (stream: 'stdout' | 'stderr', chunk: Buffer) => {
    // A slow reader must not hold up the container and its log.
    if (socket.writableLength > attachBacklogBytesMax) detach({ code: 137, message: 'the client read the output too slowly' })
    else sendFrame(socket, { type: stream }, chunk)
  }
  const detach = (exit: { code: number; message?: string }) => {
    isAttached = false
    entry.output.off('data', onData).off('end', onEnd)
    if (!socket.writableEnded) socket.resume().end(encodeFrame({ type: 'exit', ...exit }))
  }
  const onEnd = () => detach({ code: entry.state.type === 'exited' ? entry.state.code : 0 })
  const resume = () => socket.resume()
  const writeInput = (bytes: Buffer) => {
    if (stdin?.writable && isAttached && !stdin.write(bytes, resume)) socket.pause()
  }
  entry.output.on('data', onData)
  entry.output.once('end', onEnd)
  const hangUp = () => {
    entry.output.off('data', onData).off('end', onEnd)
    if (entry.config.stdinOnce) stdin?.end()
  }
  return ({ header, payload }) => {
    if (header['type'] === 'stdin') writeInput(payload)
    else if (header['type'] === 'closed') hangUp()
    else if (header['type'] === 'stdin-end' && entry.config.stdinOnce) stdin?.end()
    // The container's input stays open for the next client, so the end of this client's input detaches it, as under containerd.
    else if (header['type'] === 'stdin-end' && hello.stdin) onEnd()
    else if (header['type'] === 'resize') containers.resizeTerminal(entry, Number(header['width']), Number(header['height']))
  }
}

const outputBytesMax = 16 * 1024 * 1024

/** Runs a command to completion, and kills it after the timeout. */
export async function execSync(containers: ContainerTable, id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult> {
  const { child, kill } = await Promise.resolve().then(() => containers.exec(containers.running(id), { command, stdin: false, tty: false }))
  return new Promise((resolve, reject) => {
    const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] }
    let size = 0
    let timedOut = false
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream]?.on('data', (chunk: Buffer) => {
        size += chunk.length
        if (size <= outputBytesMax) output[stream].push(chunk)
      })
    const timer =
      timeoutMs > 0
        ? setTimeout(() => {
            timedOut = true
            kill()
          }, timeoutMs)
        : undefined
    child.once('error', reject)
    void exitOf(child).then(({ code }) => {
      clearTimeout(timer)
      resolve({ code, stdout: Buffer.concat(output.stdout), stderr: Buffer.concat(output.stderr), timedOut })
    })
  })
}
