/** An exec that a stand-in answers. */
import { PassThrough, type Readable } from 'node:stream'
import { messageOf } from '../../../../base/errors.js'
import type { StandIn, StandInsConfig } from '../../stand-ins/config.js'
import { prepareCommand, type RunningCommand, startCommand } from '../../stand-ins/drivers/command.js'
import { recordFailure } from '../../stand-ins/drivers/record.js'
import type { RunningContainer } from '../../stand-ins/match.js'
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
  const variables = { POD_NAME: target.pod, POD_NAMESPACE: target.namespace, CONTAINER_NAME: target.container }
  const output = new PassThrough({ objectMode: true })
  let isClosed = false
  const copy = (type: 'stdout' | 'stderr', from: Readable): Promise<unknown> => {
    output.on('drain', () => from.resume())
    from.on('data', (bytes: Buffer) => output.write({ type, bytes: new Uint8Array(bytes) }) || from.pause())
    return new Promise((resolve) => from.once('close', resolve))
  }
  function finish({ code, message }: Awaited<RunningCommand['exit']>): undefined {
    if (!isClosed && failureCodes.includes(code)) recordFailure(directory, standIn, message)
    output.end({ type: 'exit', code: code ?? 137 })
  }
  async function start(): Promise<RunningCommand> {
    const prepared = await prepareCommand([...(standIn.command ?? []), ...words], cwd, `${directory}/exec.kubeconfig`)
    const command = startCommand({ ...prepared, env: { ...prepared.env, ...variables } })
    void Promise.all([command.exit, copy('stdout', command.child.stdout), copy('stderr', command.child.stderr)]).then(([exit]) =>
      finish(exit),
    )
    return command
  }
  const started = start().catch((error: unknown) => finish({ code: 126, message: `could not be run: ${messageOf(error)}` }))
  const end = (): void => void started.then((command) => command?.child.stdin.end())
  return {
    output,
    async write(bytes) {
      const command = await started
      if (command) await new Promise((resolve) => command.child.stdin.write(bytes, resolve))
    },
    end,
    detach: end,
    resize() {},
    close() {
      isClosed = true
      void started.then((command) => command?.kill())
    },
  }
}
