/**
 * Spawns processes whose standard streams are real pipes. Node's own "pipes" are sockets, and Linux refuses to open /dev/stdout or
 * /dev/stdin on a socket, which many images do. Node cannot call pipe(2), so a shell creates each pipe and we open it through /proc.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { closeSync, constants, fchmodSync, openSync } from 'node:fs'
import { Socket } from 'node:net'
import { createInterface } from 'node:readline'

interface Pipe {
  readonly read: number
  readonly write: number
}

/** Prints the pid of a process whose descriptor 4 is a new pipe, holds it until a line arrives, and repeats. */
const script = 'exec 3<&0; while : | { exec 4<&0; read -r pid rest </proc/self/stat; echo "$pid"; read -r next <&3; }; do :; done'

async function* generatePipes(): AsyncGenerator<Pipe> {
  const shell = spawn('/bin/sh', ['-c', script], { stdio: ['pipe', 'pipe', 'ignore'] }).on('error', () => {})
  shell.stdin.on('error', () => {})
  try {
    for await (const pid of createInterface(shell.stdout)) {
      const path = `/proc/${pid}/fd/4`
      const pipe = { read: openSync(path, constants.O_RDONLY), write: openSync(path, constants.O_WRONLY) }
      // The container may switch to any user before it opens /dev/stdout.
      fchmodSync(pipe.read, 0o666)
      shell.stdin.write('\n')
      yield pipe
    }
  } finally {
    shell.stdin.end()
  }
}

let pipes = generatePipes()

async function createPipe(): Promise<Pipe> {
  const current = pipes
  const next = await current.next()
  if (!next.done) return next.value
  if (pipes === current) pipes = generatePipes()
  throw new Error('Cannot create a pipe: the helper shell exited')
}

/** Linux only. The child's 'close' event does not wait for these streams: use outputClosed(). */
export async function spawnWithPipes(
  [program = '', ...args]: readonly string[],
  { stdin, extra = [], ...options }: Omit<SpawnOptions, 'stdio'> & { readonly stdin: boolean; readonly extra?: readonly 'pipe'[] },
): Promise<ChildProcess> {
  const [output, errors, input] = await Promise.all([createPipe(), createPipe(), stdin ? createPipe() : undefined])
  const reader = ({ read }: Pipe) => new Socket({ fd: read, readable: true, writable: false })
  const streams = {
    stdin: input ? new Socket({ fd: input.write, readable: false, writable: true }) : null,
    stdout: reader(output),
    stderr: reader(errors),
  }
  // A pipe has no shutdown(2): the reader sees the end of input only when the descriptor closes.
  streams.stdin?.on('error', () => {}).once('finish', () => streams.stdin?.destroy())
  try {
    return Object.assign(
      spawn(program, args, { ...options, stdio: [input?.read ?? 'ignore', output.write, errors.write, ...extra] }),
      streams,
    )
  } catch (error) {
    for (const stream of Object.values(streams)) stream?.destroy()
    throw error
  } finally {
    for (const fd of [input?.read, output.write, errors.write]) if (fd !== undefined) closeSync(fd)
  }
}
