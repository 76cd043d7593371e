/** The pods of a workload, Service or Node. */

import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { selectorText } from '../../../../kubernetes/api/printers/cells.js'
import { pathOf, pods, type ResourceType } from '../../../../kubernetes/client/resources.js'
import type { PodList } from '../../protocol/resources.js'
import { type Scope, typeOf } from './scope.js'
import { namedCells, readTable, type Selection } from './table.js'

const podsMax = 50
const withLabelSelector = ['deployments.apps', 'replicasets.apps', 'statefulsets.apps', 'daemonsets.apps', 'jobs.batch']
const withLabelMap = ['services', 'replicationcontrollers']

/** Returns undefined for an object that selects no pods. */
export function podSelection(resource: ResourceType, { metadata, spec }: Unstructured): Selection | undefined {
  const type = typeOf(resource)
  if (type === 'nodes') return { fieldSelector: `spec.nodeName=${metadata.name}` }
  if (![...withLabelSelector, ...withLabelMap].includes(type)) return undefined
  const labelSelector = selectorText(withLabelMap.includes(type) ? { matchLabels: spec?.selector } : spec?.selector, '')
  return labelSelector ? { labelSelector } : undefined
}

export async function selectedPods({ connection, resource, object, options }: Scope): Promise<PodList> {
  const selection = podSelection(resource, object)
  if (!selection) return { pods: [], hasMore: false }
  const { rows } = await readTable(
    connection,
    pathOf(pods, options.namespace),
    options.signal,
    (row, columns) => {
      const { namespace = '', name } = row.object.metadata
      const { Status: status = '', Ready: ready = '' } = namedCells(row, columns)
      return { namespace, name, status, ready }
    },
    { ...selection, rowsMax: podsMax + 1 },
  )
  return { pods: rows.slice(0, podsMax), hasMore: rows.length > podsMax }
}
