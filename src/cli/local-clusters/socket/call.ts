/** Calls a method of the control API through a cluster's command socket. */

import { type Method, takesOption } from '../../../cluster/threads/control/methods.js'
import { type Fields, type Reply, resultOf } from '../../../cluster/threads/control/wire.js'
import type { Cluster } from '../../../library/index.js'
import { post, type SendOptions } from './client.js'
import type { CommandMethods } from './command-methods.js'

type Member<Owner, Path> = Path extends `${infer Group}.${infer Name}`
  ? Member<Owner[Group & keyof Owner], Name>
  : Owner[Path & keyof Owner]

/** The results whose JSON differs from what the library returns. */
interface JsonResults {
  'clock.now': string
  /** With `countHits`. */
  'chaos.inject': { readonly id: string; readonly actors: readonly string[]; readonly hits: number }
}

type Implementation<Name> = Name extends keyof CommandMethods ? CommandMethods[Name] : Member<Cluster, Name>

export type Result<Name> = Name extends keyof JsonResults
  ? JsonResults[Name]
  : Implementation<Name> extends (...args: never) => infer Returned
    ? Awaited<Returned>
    : never

type Limits = Pick<SendOptions, 'timeoutMs' | 'signal'>

/** The cluster's own timeout must fire first, because it gives a better message. */
const graceMs = 10_000

/** Rejects with the cluster's CodedError, or 'NotRunning'. */
export async function call<Name extends Method | keyof CommandMethods>(
  socket: string,
  method: Name,
  fields: Fields = {},
  limits: Limits = {},
): Promise<Result<Name>> {
  const reply = await post(socket, `/troupe/v1/${method}`, { ...limits, body: fields })
  return resultOf(reply as Reply)
}

/** Like call(), and gives the timeout to a method that takes one. */
export function callWithin<Name extends Method>(socket: string, method: Name, fields: Fields, timeoutMs: number): Promise<Result<Name>> {
  return call(socket, method, takesOption(method, 'timeoutMs') ? { ...fields, timeoutMs } : fields, { timeoutMs: timeoutMs + graceMs })
}
