/** Streams a container's log from the kubelet, and parses PodLogOptions. */

import type { Clock } from '../../base/clock.js'
import { type FieldError, field, invalid, invalidObject } from '../api/validation/field-path.js'
import { type Backend, kubeletError } from './backend.js'
import type { LogsParams, PodName } from './protocol.js'

type Options = Omit<LogsParams, keyof PodName | 'container'>
type Chunks = AsyncIterator<{ readonly bytes: Uint8Array }>
type First = { readonly done: false; readonly bytes: Uint8Array } | { readonly done: true } | { readonly error: unknown }

/** For a followed log, the response head waits this long for the first bytes, so that a kubelet error can still set the status code. */
const headDelayMs = 200

/** Throws the kubelet's error as an ApiError. */
export async function openLogs(
  { kubelet, clock }: Pick<Backend, 'kubelet' | 'clock'>,
  params: LogsParams,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const chunks = kubelet.stream('logs', params, { signal })[Symbol.asyncIterator]()
  const first = readFirst(chunks)
  const early = await (params.follow ? orAfter(clock, headDelayMs, first) : first)
  if (early && 'error' in early) throw kubeletError(early.error)
  return allOf(first, chunks)
}

async function readFirst(chunks: Chunks): Promise<First> {
  try {
    const { done, value } = await chunks.next()
    return done ? { done } : { done: false, bytes: value.bytes }
  } catch (error) {
    return { error }
  }
}

/** Resolves with the result of `work`, or with undefined after `ms`. */
function orAfter<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve) => {
    const timer = clock.after(ms, () => resolve(undefined))
    void work.then((value) => {
      timer.cancel()
      resolve(value)
    })
  })
}

async function* allOf(first: Promise<First>, chunks: Chunks): AsyncGenerator<Uint8Array> {
  try {
    const head = await first
    if ('error' in head) throw head.error
    if (head.done) return
    yield head.bytes
    for (let next = await chunks.next(); !next.done; next = await chunks.next()) yield next.value.bytes
  } finally {
    await chunks.return?.()
  }
}

/** Throws ApiError 422. */
export function logOptionsOf(query: URLSearchParams): Options {
  const errors: FieldError[] = []
  const count = (name: 'sinceSeconds' | 'tailLines' | 'limitBytes', min: number, why: string): { [name: string]: number } => {
    const text = query.get(name)
    if (text === null || text === '') return {}
    const value = Number(text)
    if (!Number.isSafeInteger(value) || value < min) errors.push(invalid(field(name), Number.isSafeInteger(value) ? value : text, why))
    return { [name]: value }
  }
  const flag = (name: 'follow' | 'previous' | 'timestamps'): { [name: string]: true } => {
    const text = query.get(name)
    return text === null || text === 'false' || text === '0' ? {} : { [name]: true }
  }
  const sinceTime = query.get('sinceTime')
  const options: Options = {
    ...flag('follow'),
    ...flag('previous'),
    ...flag('timestamps'),
    ...count('tailLines', 0, 'must be greater than or equal to 0'),
    ...count('limitBytes', 1, 'must be greater than 0'),
    ...count('sinceSeconds', 1, 'must be greater than 0'),
    ...(sinceTime ? { sinceTime } : {}),
  }
  if (sinceTime && options.sinceSeconds !== undefined)
    errors.push({
      reason: 'FieldValueForbidden',
      field: '',
      detail: 'Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified',
    })
  if (errors.length > 0) throw invalidObject({ group: '', kind: 'PodLogOptions' }, '', errors)
  return options
}
