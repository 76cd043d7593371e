/** Commits commands through the log on behalf of the store service, and enforces the storage quota. */
import { unreachable } from '../base/assert.js'
import { noSpace, type Outcome } from './apply.js'
import type { Command } from './command.js'
import type { Replica } from './replica.js'

/** The auth revision at which a request was authorized. The request is rejected if users or roles have changed since. */
export interface Guard {
  readonly authRevision?: number
}

/** Makes a command conditional on its guard's auth revision, if there is one. */
export function guarded(command: Exclude<Command, { type: 'guarded' }>, { authRevision }: Guard = {}): Command {
  return authRevision === undefined ? command : { type: 'guarded', authRevision, command }
}

/** Resolves with the command's outcome, which must be of this type. Rejects if the state machine rejected the command. */
export async function submit<T extends Outcome['type']>(
  replica: Replica,
  type: T,
  command: Command,
): Promise<Outcome & { readonly type: T }> {
  const outcome = await replica.submit(command)
  if (outcome.type === 'refused') throw outcome.error
  return outcome.type === type ? (outcome as Outcome & { readonly type: T }) : unreachable(outcome as never)
}

/** If `cost` more bytes would exceed the quota, raises the noSpace alarm, which blocks writes on all replicas, and throws. */
export async function enforceQuota(replica: Replica, quotaBytes: number, cost: number): Promise<void> {
  if (replica.keyspace.bytes + cost <= quotaBytes) return
  if (!replica.state.alarms.some(({ member, type }) => member === replica.member && type === 'noSpace'))
    await submit(replica, 'alarm', { type: 'alarm', action: 'raise', member: replica.member, alarm: 'noSpace' })
  throw noSpace()
}
