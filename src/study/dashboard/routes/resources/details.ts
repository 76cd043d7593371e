/** What the details panel shows of one object. */

import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { defaultContainer } from '../../../../cluster/threads/handle/pod-streams.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { pathOf } from '../../../../kubernetes/client/resources.js'
import type { ObjectDetails } from '../../protocol/resources.js'
import { yamlOf } from './edit.js'
import { podSelection } from './pods.js'
import { hasRevisions } from './rollout.js'
import { type Scope, typeOf } from './scope.js'
import { secretValues } from './secrets.js'
import { seenOf } from './seen.js'
import { cellText, namedCells, readTable } from './table.js'

export async function objectDetails(
  { connection, resource, object, options }: Scope,
  params: { reveal?: boolean },
): Promise<ObjectDetails> {
  const { name, labels = {} } = object.metadata
  const reveal = params.reveal === true
  const [table, scale] = await Promise.all([
    readTable(connection, pathOf(resource, options.namespace, name), options.signal, namedCells),
    connection.client.get(resource, name, { ...options, subresource: 'scale' }).catch(() => undefined) as Promise<Unstructured | undefined>,
  ])
  return {
    kind: resource.kind,
    seen: seenOf(object),
    labels,
    yaml: yamlOf(object, reveal),
    summary: table.rows[0] ?? {},
    conditions: conditionsOf(object),
    replicas: scale?.kind === 'Scale' ? (scale.spec?.replicas ?? 0) : undefined,
    hasRevisions: hasRevisions(resource),
    hasPods: podSelection(resource, object) !== undefined,
    containers: typeOf(resource) === 'pods' ? containersOf(object as Pod) : undefined,
    secret: secretValues(object, reveal),
  }
}

/** A custom resource's status can have any shape. */
function conditionsOf({ status }: Unstructured): ObjectDetails['conditions'] {
  const conditions: (Record<string, unknown> | null)[] = Array.isArray(status?.conditions) ? status.conditions : []
  return conditions.map((one) => ({
    type: cellText(one?.['type']),
    status: cellText(one?.['status']),
    message: cellText(one?.['message'] || one?.['reason']),
  }))
}

function containersOf(pod: Pod): ObjectDetails['containers'] {
  const { containers = [], initContainers = [], ephemeralContainers = [] } = pod.spec ?? {}
  const all = [...containers, ...initContainers, ...ephemeralContainers].map(({ name, image = '' }) => ({ name, image }))
  const first = defaultContainer(pod)
  return all.sort((a, b) => Number(b.name === first) - Number(a.name === first))
}
