/** PodResizeValidator: a resized Pod must still fit its node's allocatable resources (plugin/pkg/admission/podresize). */

import { Quantity } from '../../api/meta/quantity.js'
import { forbidden } from '../../api/meta/status.js'
import { podAmounts } from '../../api/quota/pod-amounts.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionPlugin } from './plugin.js'

const nodes = { group: '', resource: 'nodes' }

export const podResize: AdmissionPlugin = {
  name: 'PodResizeValidator',
  resources: ['pods'],
  validate(attributes, context) {
    const { kind, subresource, object, old } = attributes
    if (subresource !== 'resize' || kind.group !== '' || kind.plural !== 'pods' || !object) return
    const pod = object as Pod
    const name = pod.spec?.nodeName
    // An unchanged generation means that nothing was resized.
    if (!name || old?.metadata.generation === object.metadata.generation) return
    const node = context.lookup.get<Node>(nodes, '', name)
    if (!node) throw forbiddenBy(attributes, `node ${JSON.stringify(name)} not found`)
    const system = node.metadata?.labels?.['kubernetes.io/os'] ?? 'linux'
    if (system !== 'linux')
      throw refusal(attributes, 'UnsupportedPlatform', `pod resize is only supported on linux nodes, node "${name}" is "${system}"`)
    const missing = shortages(pod, node)
    if (missing.length > 0)
      throw refusal(attributes, 'NodeCapacity', `node didn't have enough allocatable resources: ${missing.join('; ')}`)
  },
}

function shortages({ spec }: Pod, { status }: Node): string[] {
  const requests = podAmounts(spec ?? { containers: [] }, 'requests')
  return ['cpu', 'memory'].flatMap((resource) => {
    const requested = requests.get(resource) ?? Quantity.zero
    const allocatable = Quantity.parse(status?.allocatable?.[resource] ?? '0')
    const shown = (amount: Quantity): string => String(resource === 'cpu' ? amount.milliValue() : amount.value())
    return requested.cmp(allocatable) > 0 ? [`${resource}, requested: ${shown(requested)}, allocatable: ${shown(allocatable)}`] : []
  })
}

function refusal({ kind, name }: Attributes, reason: string, why: string): Error {
  return forbidden({ group: kind.group, resource: kind.plural }, name, why, [{ reason }])
}
