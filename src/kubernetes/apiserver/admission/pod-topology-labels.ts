/** PodTopologyLabels: copies the node's zone and region labels to a bound Pod (plugin/pkg/admission/podtopologylabels, KEP-4742). */
import type { Pod } from '../../api/types/core-v1.js'
import type { AdmissionPlugin } from './plugin.js'

const nodes = { group: '', resource: 'nodes' }
const topologyLabels = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region']

export const podTopologyLabels: AdmissionPlugin = {
  name: 'PodTopologyLabels',
  resources: ['pods'],
  gate: 'PodTopologyLabelsAdmission',
  admit({ kind, subresource, object, operation }, context) {
    if (kind.group !== '' || kind.plural !== 'pods' || !object || operation === 'DELETE') return
    const node = subresource === 'binding' ? targetOf(object) : subresource === '' ? (object as Pod).spec?.nodeName : undefined
    const labels = node ? context.lookup.get(nodes, '', node)?.metadata.labels : undefined
    for (const name of topologyLabels) {
      const value = labels?.[name]
      if (value !== undefined) object.metadata.labels = { ...object.metadata.labels, [name]: value }
    }
  },
}

function targetOf(binding: { readonly [field: string]: unknown }): string | undefined {
  const target = binding['target'] as { kind?: string; name?: string } | undefined
  return target?.kind === 'Node' ? target.name : undefined
}
