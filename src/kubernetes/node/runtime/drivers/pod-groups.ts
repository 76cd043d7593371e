/** Creates the cgroups of pods, and times their operations for the metric that upstream's kubelet has for its cgroup manager. */
import { createMetrics, defaultBuckets, type Metrics, type MetricsSnapshot } from '../../../../base/metrics.js'
import type { SandboxConfig } from '../runtime.js'
import type { ContainerGroup, ControlGroups } from './cgroups.js'

const byNode = new Map<string, Metrics>()

export const groupTimings = (node: string): MetricsSnapshot => byNode.get(node)?.snapshot() ?? []

export function makePodGroup(groups: ControlGroups, sandboxId: string, config: SandboxConfig): ContainerGroup {
  const metrics = byNode.get(config.node) ?? createMetrics()
  byNode.set(config.node, metrics)
  const durations = metrics.histogram('kubelet_cgroup_manager_duration_seconds', "Duration of operations on a pod's cgroup", defaultBuckets)
  function timed<T>(operation: string, run: () => T): T {
    const startedAt = performance.now()
    try {
      return run()
    } finally {
      durations.observe((performance.now() - startedAt) / 1000, { operation_type: operation })
    }
  }
  const group = timed('create', () => groups.makePod(`pod${config.uid}-${sandboxId.slice(0, 8)}`, config))
  return { ...group, update: (resources) => timed('update', () => group.update(resources)), remove: () => timed('destroy', group.remove) }
}
