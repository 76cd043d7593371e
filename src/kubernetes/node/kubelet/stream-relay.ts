/**
 * Copies data between an actor's stream and a session or connection of the runtime. A stream that fails releases the runtime's side at
 * once. One that closes normally may still hold input, which is delivered while further output is discarded.
 */
import type { Timer } from '../../../base/clock.js'
import { lingerMs, lingerMsMax } from '../../../base/linger.js'
import type { Context } from '../../../kernel/context.js'
import type { Stream } from '../../../kernel/stream.js'
import type { ExecDown, ExecParams, ExecUp } from '../../kubelet-api/protocol.js'
import type { Connection, Session } from '../runtime/runtime.js'

type Chunk = { readonly bytes: Uint8Array }
type RelayContext = Pick<Context, 'clock' | 'log'>

/** A half-close passes through. */
export async function serveConnection(context: RelayContext, connection: Connection, stream: Stream<Chunk, Chunk>): Promise<void> {
  const linger = new Linger(context, stream, connection)
  let written = 0
  const up = (async () => {
    for await (const { bytes } of stream) {
      await connection.write(bytes)
      written += bytes.length
      linger.extend()
    }
    connection.end()
  })().catch(() => linger.close())
  // A pod may ignore the half-close.
  void Promise.all([stream.closed, up]).then(() => linger.closeAfter(lingerMs(written)))
  try {
    for await (const bytes of connection.input) await stream.send({ bytes: new Uint8Array(bytes) }).catch(() => {})
    stream.end()
    await up
  } finally {
    linger.close()
  }
}

export async function serveSession(
  context: RelayContext,
  session: Session,
  { stdout, stderr, stdin, tty }: ExecParams,
  stream: Stream<ExecUp, ExecDown>,
  exitCode?: number,
): Promise<void> {
  const linger = new Linger(context, stream, session)
  const up = (async () => {
    for await (const item of stream) {
      if (item.type === 'stdin') await session.write(item.bytes)
      else if (item.type === 'stdin-end') session.end()
      else session.resize(item.width, item.height)
      linger.extend()
    }
  })().catch(() => linger.close())
  if (!stdin) session.end()
  void Promise.all([stream.closed, up]).then(() => session.detach())
  try {
    for await (const item of session.output) {
      if ((item.type === 'stdout' && !stdout) || (item.type === 'stderr' && (!stderr || tty))) continue
      const isReplaced = item.type === 'exit' && exitCode !== undefined && item.message === undefined
      await stream.send(isReplaced ? { type: 'exit', code: exitCode } : item).catch(() => {})
    }
  } finally {
    linger.close()
  }
  stream.end()
  stream.close()
  await up
}

/** Limits how long the runtime's side outlives its stream. */
class Linger {
  readonly #context: RelayContext
  readonly #target: Session | Connection
  #timer: Timer | undefined
  #isClosed = false

  constructor(context: RelayContext, { closed }: Pick<Stream<never, never>, 'closed'>, target: Session | Connection) {
    this.#context = context
    this.#target = target
    void closed.then(({ error }) => (error ? this.close() : this.#waitForReader()))
  }

  /** Call it when the container has accepted input. */
  extend(): void {
    if (this.#timer) this.#waitForReader()
  }

  closeAfter(delayMs: number, onTimeout?: () => void): void {
    if (this.#isClosed) return
    this.#timer?.cancel()
    this.#timer = this.#context.clock.after(delayMs, () => {
      onTimeout?.()
      this.close()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#target.close()
  }

  #waitForReader(): void {
    const message = `Discarded the input of a closed stream: the container read nothing for ${lingerMsMax / 1000} s`
    this.closeAfter(lingerMsMax, () => this.#context.log.warn(message))
  }
}
