/** An exec that a stand-in answers. */
import { PassThrough, type Readable } from 'node:stream'
import type { StandIn, StandInsConfig } from '../../../stand-ins/config.js'
import { startCommand } from '../../../stand-ins/drivers/command.js'
import { recordFailure } from '../../../stand-ins/drivers/record.js'
import type { RunningContainer } from '../../../stand-ins/match.js'
import type { Session, SessionOutput } from '../runtime.js'

/** A signal, and the shell's codes for a program that cannot be run. */
const failureCodes = [null, 126, 127]
const chunkBytes = 64 * 1024

export async function* fixedOutput({ reply = '', stderr = '', exitCode = 0 }: StandIn): AsyncGenerator<SessionOutput> {
  for (const type of ['stdout', 'stderr'] as const) {
    const bytes = new TextEncoder().encode(type === 'stdout' ? reply : stderr)
    for (let at = 0; at < bytes.length; at += chunkBytes) yield { type, bytes: bytes.slice(at, at + chunkBytes) }
  }
  yield { type: 'exit', code: exitCode }
}

export function commandSession(
  { cwd, directory }: StandInsConfig,
  standIn: StandIn,
  target: RunningContainer,
  words: readonly string[],
): Session {
  const env = { POD_NAME: target.pod, POD_NAMESPACE: target.namespace, CONTAINER_NAME: target.container }
  const { child, exit, kill } = startCommand([...(standIn.command ?? []), ...words], cwd, env)
  const output = new PassThrough({ objectMode: true })
  let isClosed = false
  const copy = (type: 'stdout' | 'stderr', from: Readable): Promise<unknown> => {
    output.on('drain', () => from.resume())
    from.on('data', (bytes: Buffer) => output.write({ type, bytes: new Uint8Array(bytes) }) || from.pause())
    return new Promise((resolve) => from.once('close', resolve))
  }
  void Promise.all([exit, copy('stdout', child.stdout), copy('stderr', child.stderr)]).then(([{ code, message }]) => {
    if (!isClosed && failureCodes.includes(code)) recordFailure(directory, standIn, message)
    output.end({ type: 'exit', code: code ?? 137 })
  })
  const end = (): void => void child.stdin.end()
  return {
    output,
    write: (bytes) => new Promise((resolve) => child.stdin.write(bytes, () => resolve())),
    end,
    detach: end,
    resize() {},
    close() {
      isClosed = true
      kill()
    },
  }
}
