/**
 * Restarts an actor when an administrator deletes or evicts its pod, or changes its workload's template.
 *
 * The decision is made here, after the write is stored, because only the API server knows who sent the request. A write by a controller
 * never restarts an actor. Otherwise anyone who can edit a workload or taint a node could restart actors through the controllers.
 */

import { chaosUserAgent } from '../../../base/cluster-names.js'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { KubeObject } from '../../api/meta/object.js'
import { actorNamespace, actorOfPod, subjectOfOwnWorkload } from '../../api/pods/actor-pods.js'
import type { Pod } from '../../api/types/core-v1.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { ApiCall } from '../pipeline/request.js'
import type { Change, Committer } from '../resource/commit.js'
import { sameData } from '../resource/equal.js'
import type { AccessCheck } from '../resource/options.js'
import { actsForUser, isInternal } from '../resource/writer.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { ActorPodsProtocol } from './protocol.js'

interface Parts {
  readonly context: Context
  readonly lookup: Lookup
  readonly authorize: (check: AccessCheck) => boolean
}

interface Effect {
  /** The subject (see api/pods/actor-pods.ts) whose actors should be restarted because of the write. */
  readonly restarts?: string | undefined
  readonly warning?: string | undefined
}

const restartTimeoutMs = 5_000

export function withActorRestarts(next: Committer, parts: Parts): Committer {
  return {
    async commit(write, caller) {
      const committed = await next.commit(write, caller)
      const { change } = write
      if (committed.type !== 'done' || change?.old?.metadata.namespace !== actorNamespace || !isUsersOwn(change.call)) return committed
      const { restarts, warning } = effectOf(change, change.old, parts.lookup)
      if (warning) change.call.warnings.add(warning)
      if (restarts) await restart(parts, change.call, restarts)
      return committed
    },
  }
}

/**
 * Whether a user sent the request directly. Requests of chaos runs do not count, because a run uses an administrator's credentials even if
 * its plan came from a user with fewer rights.
 */
const isUsersOwn = (call: ApiCall): boolean =>
  !isInternal(call) && (!call.sender || actsForUser(call.sender)) && call.headers['user-agent'] !== chaosUserAgent

const beginsDeletion = (old: KubeObject, object: KubeObject | undefined): boolean =>
  !old.metadata.deletionTimestamp && (!object || object.metadata.deletionTimestamp !== undefined)

function effectOf({ kind, object }: Change, old: KubeObject, lookup: Lookup): Effect {
  if (kind.group === 'apps') return effectOnWorkload(kind.kind, old, object)
  if (kind.group !== '' || kind.kind !== 'Pod' || !beginsDeletion(old, object)) return {}
  // If the pod's node no longer exists, the deletion is only a clean-up and restarts nothing.
  const hasNode = lookup.get({ group: '', resource: 'nodes' }, '', (old as Pod).spec?.nodeName ?? '') !== undefined
  return hasNode ? { restarts: actorOfPod(old) } : {}
}

interface WorkloadSpec {
  readonly replicas?: number
  readonly template?: { readonly spec?: unknown }
}

function effectOnWorkload(kind: string, old: KubeObject, object: KubeObject | undefined): Effect {
  const subject = subjectOfOwnWorkload(kind, old)
  if (!subject || old.metadata.deletionTimestamp) return {}
  const what = `${old.metadata.name} stands for Troupe's ${subject} actor`
  const before = old['spec'] as WorkloadSpec
  const after = object?.['spec'] as WorkloadSpec | undefined
  const isReplaced = !object || beginsDeletion(old, object) || subjectOfOwnWorkload(kind, object) !== subject
  if (isReplaced || (after?.replicas === 0 && before.replicas !== 0))
    return { warning: `${what}, which keeps running. To turn it off, start the cluster with --disable ${subject}` }
  if (sameData(before.template, after?.template)) return {}
  const isIgnored = !sameData(before.template?.spec, after?.template?.spec)
  return {
    restarts: subject,
    warning: isIgnored ? `${what}. The pod's spec decides where it is shown, and does not configure it` : undefined,
  }
}

/** Restarts the actors if the user is an administrator. The write has already succeeded, so any failure is reported as a warning. */
async function restart({ context, authorize }: Parts, { user, warnings }: ApiCall, subject: string): Promise<void> {
  try {
    const isAdministrator = await retryWhenResolved(() => authorize({ user, verb: '*', group: '*', resource: '*' }))
    if (isAdministrator && user.name !== 'system:anonymous')
      await context.actor<ActorPodsProtocol>('cluster').call('restart', { subject }, { timeoutMs: restartTimeoutMs })
    else warnings.add(`Troupe's ${subject} actor keeps running: only a cluster administrator can restart it`)
  } catch (error) {
    warnings.add(`Troupe's ${subject} actor may not have been restarted: ${messageOf(error)}`)
  }
}
