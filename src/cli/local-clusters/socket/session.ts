/** Calls the control API's methods that stream, in a session on a cluster's command socket. */
import { randomUUID } from 'node:crypto'
import { codeOf } from '../../../base/errors.js'
import type { Method } from '../../../cluster/threads/control/methods.js'
import type { Description, Fields } from '../../../cluster/threads/control/wire.js'
import { Calls } from '../../../cluster/threads/remote/calls.js'
import { Poster } from '../../../cluster/threads/remote/drivers/post.js'
import { SessionClient } from '../../../cluster/threads/remote/session-client.js'
import { CutOffError, openResponse } from './client.js'

export interface CommandSession {
  readonly calls: Calls
  /** Undefined for a joined node. */
  readonly description: Description | undefined
  /** Turns the error of a call that lost its connection into a CutOffError. */
  explain(error: unknown): unknown
  /** Cancels the calls that still run. The end of this process does so too. */
  close(): void
}

/** `silenceMs` limits the wait for each response; 0 waits for ever. Rejects with 'NotRunning'. */
export async function openSession(socket: string, silenceMs = 0): Promise<CommandSession> {
  const id = randomUUID()
  const hold = await openResponse(socket, `/troupe/v1/session.hold?session=${id}`, { timeoutMs: silenceMs })
  hold.on('error', () => {}).socket.setTimeout(0)
  const poster = new Poster({ socketPath: socket, path: '/troupe/v1/', idleMs: silenceMs })
  const client = new SessionClient(poster, id)
  const explain = (error: unknown): unknown =>
    codeOf(error) === 'NotRunning' && client.live.state === 'stopped' ? new CutOffError(error) : error
  function close(): void {
    hold.destroy()
    poster.close()
  }
  try {
    const description = await client.call<Description | undefined>({ method: 'session.open' })
    return { calls: new Calls(client), description, explain, close }
  } catch (error) {
    close()
    throw error
  }
}

/** The items of one call. Throws the cluster's CodedError, or 'NotRunning'. */
export async function* stream<T>(socket: string, method: Method, fields: Fields = {}): AsyncGenerator<T> {
  const { calls, explain, close } = await openSession(socket)
  try {
    yield* calls.items<T>(calls.subscribe({ method, fields }))
  } catch (error) {
    throw explain(error)
  } finally {
    close()
  }
}
