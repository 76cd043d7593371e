/** Finds what keeps a cluster from working. It needs no working API server or store, and writes nothing. */

import { messageOf } from '../../../base/errors.js'
import { findCondition } from '../../../kubernetes/api/meta/conditions.js'
import { joinedLabel } from '../../../kubernetes/api/meta/joined-nodes.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import { createClient } from '../../../kubernetes/client/client.js'
import { nodes } from '../../../kubernetes/client/resources.js'
import { type ActorInfo, describeActors, isUp } from '../handle/actor-info.js'
import type { ClusterParts } from '../handle/parts.js'
import { actorProblems } from './actors.js'
import { probe } from './probe.js'
import { checkEtcd, lostQuorum, replicaProblems, stalledReplicas } from './store.js'
import type { Problem } from './types.js'

export async function clusterProblems(parts: ClusterParts): Promise<Problem[]> {
  const { supervisor, journal, clock } = parts
  const actors = await describeActors(supervisor)
  const replicas = actors.filter(({ role }) => role === 'store-replica')
  const quorum = lostQuorum(replicas)
  const canServe = quorum.length === 0 && actors.some((one) => one.role === 'apiserver' && one.state === 'running')
  const [stalled, requests] = await Promise.all([
    quorum.length === 0 ? stalledReplicas(replicas, parts.store) : [],
    canServe ? requestProblems(parts, actors) : [],
  ])
  return [
    ...quorum,
    ...replicaProblems(replicas),
    ...stalled,
    ...requests,
    ...actorProblems(actors, supervisor.tree(), journal.crashes.list(), clock.now()),
  ]
}

/** Makes a request that needs the API server and the store. */
async function requestProblems({ context, transport, environment, clock }: ClusterParts, actors: readonly ActorInfo[]): Promise<Problem[]> {
  const { externalEtcd } = environment
  const proxy = actors.find(({ role, state }) => role === 'store-proxy' && isUp(state))
  const client = createClient({ transport, clock, userAgent: 'troupe' })
  const listJoinedNodes = async (timeoutMs: number): Promise<Problem[]> => {
    try {
      return (await client.list(nodes, { labelSelector: joinedLabel, timeoutMs })).items.flatMap(nodeProblems)
    } catch (cause) {
      throw new Error(`Requests fail: ${messageOf(cause)}`, { cause })
    }
  }
  const etcd = proxy && externalEtcd ? await probe(clock, 'store', (ms) => checkEtcd(context, proxy.name, externalEtcd.endpoints, ms)) : []
  return etcd.length > 0 ? etcd : probe(clock, 'api', listJoinedNodes)
}

/** A Node without the condition is still joining. */
export function nodeProblems({ metadata, status }: Node): Problem[] {
  const ready = findCondition(status?.conditions, 'Ready')
  if (!ready || ready.status === 'True') return []
  return [{ actor: 'node', message: `The Node "${metadata.name}" is not Ready: ${ready.message ?? ready.reason}` }]
}
