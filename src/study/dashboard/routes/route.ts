/** What the back end of a view implements and is given. */
import { type Clock, sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Started } from '../../../cluster/threads/lifecycle.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import type { Api } from '../protocol/api.js'

export interface Backend {
  readonly cluster: Cluster
  readonly parts: Started
  /** Real time. */
  readonly clock: Clock
  /** Aborted when the dashboard closes. */
  readonly signal: AbortSignal
}

/** `params` is a JSON object that is otherwise unchecked. `signal` is aborted when the page leaves. */
export interface Routes<A extends Api = Api> {
  readonly calls: {
    [Name in keyof A['calls']]: (params: A['calls'][Name]['params'], signal: AbortSignal) => Promise<A['calls'][Name]['result']>
  }
  readonly streams: {
    [Name in keyof A['streams']]: (
      params: A['streams'][Name]['params'],
      signal: AbortSignal,
      input: AsyncIterable<A['streams'][Name]['input']>,
    ) => AsyncIterable<A['streams'][Name]['item']>
  }
}

export function requireText(value: unknown, name: string): string {
  if (typeof value !== 'string' || value === '') throw new CodedError('BadRequest', `"${name}" must be a non-empty string`)
  return value
}

export async function* poll<T>(clock: Clock, periodMs: number, signal: AbortSignal, read: () => T | Promise<T>): AsyncGenerator<T> {
  for (;;) {
    yield read()
    await sleep(clock, periodMs, signal)
  }
}
