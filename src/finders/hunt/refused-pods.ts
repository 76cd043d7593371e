/** Finds out why the API server refused to create a pod. Otherwise a step that waits for the pod would fail without a reason. */

import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { refusalsIn } from '../../faults/verdicts/set-up.js'
import { apiCallOptions, apiServersOf } from './api-servers.js'
import { eventsIn } from './operator/set-up-jobs.js'
import type { Testbed } from './testbed.js'

const refusalsMax = 3

/** Returns a line for each workload whose pod the API server refused. The reason is recorded only in an Event of the workload. */
export function refusedPods({ observer }: Pick<Testbed, 'observer'>): string[] {
  const objects = observer.objects() as Unstructured[]
  const lines = refusalsIn(eventsIn(observer)).flatMap(({ involvedObject, message = '' }) => {
    const owner = objects.find(({ metadata }) => metadata.uid === involvedObject.uid)
    if (!owner || owner.metadata.deletionTimestamp || owner.spec?.replicas <= (owner.status?.replicas ?? 0)) return []
    const { kind, name } = owner.metadata.ownerReferences?.find((one) => one.kind === 'Deployment') ?? {
      ...owner.metadata,
      kind: owner.kind,
    }
    return observer.secrets.mask(`${kind} ${owner.metadata.namespace}/${name} cannot create its pods: ${message}`)
  })
  return lines.length > refusalsMax
    ? [...lines.slice(0, refusalsMax), `${lines.length - refusalsMax} more workloads cannot either.`]
    : lines
}

/** Returns the API servers' latest refusals, if the operator writes pods itself and such a request was forbidden in this run. */
export async function refusedRequests({
  system,
  observer,
  operator,
}: Pick<Testbed, 'system' | 'observer' | 'operator'>): Promise<string[]> {
  if (!['create pods', 'patch pods'].some((label) => operator.forbidden.has(label))) return []
  // A server that a chaos plan has stopped has nothing to add.
  const lists = apiServersOf(system).map((server) => server.call('recentFailures', { kind: 'request' }, apiCallOptions).catch(() => []))
  const latest = (await Promise.all(lists)).flat().slice(-refusalsMax)
  return latest.map(({ text }) => `Refused: ${observer.secrets.mask(text)}`)
}
