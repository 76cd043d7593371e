/** Calls a method of the control API through a cluster's command socket. */

import { CodedError, fromWire, type WireError } from '../../../base/errors.js'
import { type Method, takesOption } from '../../../cluster/threads/control/methods.js'
import { type Fields, type Reply, resultOf } from '../../../cluster/threads/control/wire.js'
import { parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import type { Cluster } from '../../../library/index.js'
import { type SendOptions, send } from './client.js'
import { releasedRoutes } from './released-routes.js'

type Member<Owner, Path> = Path extends `${infer Group}.${infer Name}`
  ? Member<Owner[Group & keyof Owner], Name>
  : Owner[Path & keyof Owner]

/** The results whose JSON differs from what the library returns. */
interface JsonResults {
  'clock.now': string
  /** With `countHits`. */
  'chaos.inject': { readonly id: string; readonly actors: readonly string[]; readonly hits: number }
}

export type Result<Name extends Method> = Name extends keyof JsonResults
  ? JsonResults[Name]
  : Member<Cluster, Name> extends (...args: never) => infer Returned
    ? Awaited<Returned>
    : never

type Limits = Pick<SendOptions, 'timeoutMs' | 'signal'>

/** The cluster's own timeout must fire first, because it gives a better message. */
const graceMs = 10_000

/** Rejects with the cluster's CodedError, or 'NotRunning'. */
export async function call<Name extends Method>(
  socket: string,
  method: Name,
  fields: Fields = {},
  limits: Limits = {},
): Promise<Result<Name>> {
  const reply = await replyTo(socket, method, fields, limits)
  return (reply ? resultOf(reply) : await callEarlierRelease(socket, method, fields, limits)) as Result<Name>
}

/** Like call(), and gives the timeout to a method that takes one. */
export function callWithin<Name extends Method>(socket: string, method: Name, fields: Fields, timeoutMs: number): Promise<Result<Name>> {
  return call(socket, method, takesOption(method, 'timeoutMs') ? { ...fields, timeoutMs } : fields, { timeoutMs: timeoutMs + graceMs })
}

/** Rejects if a release up to 0.2.0 started the cluster. */
export async function requireControlApi(socket: string, limits: Limits): Promise<void> {
  if (!(await replyTo(socket, 'clock.now', {}, limits))) throw tooOld()
}

/** Undefined if the socket has no route for the control API. Nothing was called then. */
async function replyTo(socket: string, method: Method, body: Fields, limits: Limits): Promise<Reply | undefined> {
  const { status, text } = await send(socket, `POST /troupe/v1/${method}`, { ...limits, body }).withStatus()
  const reply = parseExact(text)
  if (status === 200 || (reply as Reply).status === 'Failure') return reply as Reply
  if (status === 404) return undefined
  throw fromWire(reply as WireError)
}

async function callEarlierRelease(socket: string, method: Method, fields: Fields, limits: Limits): Promise<unknown> {
  const released = releasedRoutes[method]
  if (!released) throw tooOld()
  const { route = released.route, body } = released.toRequest?.(fields) ?? { body: fields }
  const response = await send(socket, route, route.startsWith('GET') ? limits : { ...limits, body }).json()
  return released.toResult ? released.toResult(response) : response
}

const tooOld = (): CodedError =>
  new CodedError(
    'NoSuchMethod',
    'Cannot run this command: an earlier release of Troupe started the cluster. Restart it with "troupe down" and "troupe up"',
  )
