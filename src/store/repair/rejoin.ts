/** Handles a replica whose log cannot be opened, and serves its protocol until it has a new one. */
import { type CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { Instance } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { ReplicaSettings } from '../config.js'
import type { Disk } from '../disk.js'
import type { PeerMessage } from '../peer-message.js'
import type { StoreProtocol } from '../protocol.js'
import { createJoining, type Joining } from './joining.js'

/**
 * If the log is missing or damaged, the replica asks to rejoin. If the log belongs to someone else or to a later release, the replica stays
 * out and leaves the work to the others. Any other error is rethrown, as is every error in a single-replica store.
 */
export function rejoinOrThrow(context: Context, settings: ReplicaSettings, disk: Disk, error: unknown): Joining {
  const code = codeOf(error)
  const mayJoin = code === 'LogMissing' || code === 'DataCorrupt'
  if ((!mayJoin && code !== 'DataForeign' && code !== 'FormatUnsupported') || settings.peers.length === 1) throw error
  const { details } = error as CodedError
  const state = (details as { readonly state?: string } | undefined)?.state === 'empty' ? 'empty' : 'lost'
  return createJoining(context, { settings, disk, state, reason: messageOf(error), mayJoin })
}

/** The actor instance of a replica that is not a member. It rejects all requests with the reason. */
export function joiningInstance(joining: Joining): Instance<StoreProtocol> {
  const refuse = async (): Promise<never> => {
    throw joining.refusal()
  }
  return {
    // Reject every method.
    calls: new Proxy({} as NonNullable<Instance<StoreProtocol>['calls']>, { get: () => refuse }),
    casts: { raft: ({ messages }, { from }) => joining.receive(from.name, messages as readonly PeerMessage[]) },
    streams: { watch: refuse, backup: refuse, snapshot: refuse },
    terminate: () => joining.close(),
    inspect: () => joining.inspect(),
  }
}
