/** A harness that runs one scheduler plugin against given nodes and pods. */

import { createMetrics } from '../../../src/base/metrics.js'
import { createRandom } from '../../../src/base/random.js'
import { type PodInfo, podInfoOf } from '../../../src/kubernetes/api/scheduling/pod-info.js'
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { createCache } from '../../../src/kubernetes/scheduler/cache.js'
import { CycleState } from '../../../src/kubernetes/scheduler/framework/cycle-state.js'
import type { ClusterEvent } from '../../../src/kubernetes/scheduler/framework/events.js'
import type { Handle, NodeScore, Plugin, PluginFactory } from '../../../src/kubernetes/scheduler/framework/plugin.js'
import { Framework, type Services } from '../../../src/kubernetes/scheduler/framework/runtime.js'
import { type PluginName, pluginCatalog } from '../../../src/kubernetes/scheduler/plugins/catalog.js'
import type { Loose } from '../../support/resource-harness.js'
import { pod } from './harness.js'

interface PluginHarness {
  /** Returns 'fits' or the rejection reasons, by node. */
  filter(pod: Pod): Record<string, string>
  /** Returns the normalized scores by node, or undefined if the plugin skips scoring. */
  score(pod: Pod): Record<string, number> | undefined
  hint(pod: Pod, event: ClusterEvent): boolean
  readonly plugin: Plugin
  readonly handle: Handle
}

export const zoneKey = 'topology.kubernetes.io/zone'
export const hostKey = 'kubernetes.io/hostname'
let uids = 0
export const at = (name: string, nodeName: string, more: Loose = {}): Pod => pod(name, { uid: `uid-${uids++}`, nodeName, ...more })

/** Creates the harness for the named plugin. `pods` are already bound to their nodes. */
export function harnessFor(
  name: PluginName,
  nodes: readonly Node[],
  pods: readonly Pod[] = [],
  overrides: Partial<Services> = {},
): PluginHarness {
  const cache = createCache()
  for (const one of nodes) cache.setNode(one)
  for (const one of pods) cache.addPod(podInfoOf(one), one.spec?.nodeName ?? '')
  const services = {
    random: createRandom('plugins'),
    clock: { now: () => 0, monotonic: () => 0, after: () => ({ cancel() {} }), every: () => ({ cancel() {} }) },
    metrics: createMetrics(),
    gatesOn: [],
    gates: {},
    snapshot: () => cache.snapshot(),
    namespaceLabels: () => ({}),
    services: () => [],
    replicationController: () => undefined,
    replicaSet: () => undefined,
    statefulSet: () => undefined,
    persistentVolumeClaim: () => undefined,
    persistentVolume: () => undefined,
    persistentVolumes: () => [],
    storageClass: () => undefined,
    csiNode: () => undefined,
    csiDriver: () => undefined,
    volumeAttachments: () => [],
    devices: () => ({ claim: () => undefined, deviceClasses: () => [] }),
    nominated: () => [],
    nominatedWithAntiAffinity: () => [],
    ...overrides,
  } as unknown as Services
  let plugin: Plugin | undefined
  const factory: PluginFactory = (handle) => (plugin = pluginCatalog[name].factory(handle))
  const framework = new Framework('default-scheduler', [{ factory: pluginCatalog.PrioritySort.factory }, { factory }], services)
  if (!plugin) throw new Error('made')
  const created: Plugin = plugin
  return {
    plugin: created,
    handle: framework.handle,
    filter(one) {
      const [info, state] = [infoOf(one), new CycleState()]
      const { status } = framework.preFilter(state, info, cache.snapshot())
      const describe = (reasons: readonly string[]) => (reasons.length === 0 ? 'fits' : reasons.join(', '))
      return Object.fromEntries(
        cache
          .snapshot()
          .nodes.map((each) => [
            each.name,
            describe(status.code === 'Success' ? framework.filter(state, info, each).reasons : status.reasons),
          ]),
      )
    },
    score(one) {
      const [info, state] = [infoOf(one), new CycleState()]
      const nodes = cache.snapshot().nodes
      if (created.preScore?.(state, info, nodes).code === 'Skip') return undefined
      const scores: NodeScore[] = nodes.map((each) => ({ name: each.name, score: created.score?.(state, info, each) ?? 0 }))
      created.normalizeScores?.(state, info, scores)
      return Object.fromEntries(scores.map(({ name: each, score }) => [each, score]))
    },
    hint: (one, event) => framework.registrations(created.name, event).some(({ hint }) => hint === undefined || hint(infoOf(one), event)),
  }
}

export const infoOf = (one: Pod): PodInfo => podInfoOf({ ...one, metadata: { uid: `uid-${uids++}`, ...one.metadata } })
export const requests = (cpu: string, memory?: string) => ({ resources: { requests: { cpu, ...(memory ? { memory } : {}) } } })
