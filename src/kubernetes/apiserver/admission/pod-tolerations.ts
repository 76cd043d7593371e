/**
 * DefaultTolerationSeconds gives Pods default tolerations for not-ready and unreachable nodes. TaintNodesByCondition taints a new Node as
 * not ready, so that no Pod is scheduled to it too early.
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { Node, Pod, Toleration } from '../../api/types/core-v1.js'
import type { TolerationSeconds } from '../protocol.js'
import { isAbout } from './forbidden-by.js'
import type { AdmissionPlugin } from './plugin.js'

const notReady = 'node.kubernetes.io/not-ready'
const unreachable = 'node.kubernetes.io/unreachable'

export const createDefaultTolerationSeconds = (seconds: TolerationSeconds = {}): AdmissionPlugin => ({
  name: 'DefaultTolerationSeconds',
  resources: ['pods'],
  admit(attributes) {
    const { operation, object } = attributes
    if ((operation !== 'CREATE' && operation !== 'UPDATE') || !isAbout(attributes, '', 'pods')) return
    const { spec } = object as Pod & KubeObject
    if (!spec) return
    const stays = [
      [notReady, seconds.notReady],
      [unreachable, seconds.unreachable],
    ] as const
    for (const [key, tolerationSeconds = 300] of stays) {
      if (spec.tolerations?.some((toleration) => tolerates(toleration, key))) continue
      spec.tolerations = [...(spec.tolerations ?? []), { key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds }]
    }
  },
})

function tolerates({ key = '', effect = '' }: Toleration, taint: string): boolean {
  return (key === taint || key === '') && (effect === 'NoExecute' || effect === '')
}

export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  resources: ['nodes'],
  admit(attributes) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'nodes')) return
    const node = attributes.object as Node & KubeObject
    node.spec ??= {}
    if (node.spec.taints?.some(({ key, effect }) => key === notReady && effect === 'NoSchedule')) return
    node.spec.taints = [...(node.spec.taints ?? []), { key: notReady, effect: 'NoSchedule' }]
  },
}
