/** Finds resources of the machine that parallel tries would share although each has its own cluster, such as files and ports. */

import { engineHostNames, hostName } from '../../../base/cluster-names.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../../faults/verdicts/invariants/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

/** Whether the plan's clients or probes run commands on the host. Such commands share the machine's files. */
export const hasHostCommands = ({ clients = [], probes }: Plan): boolean =>
  clients.some(({ pod }) => !pod) || probes.some(({ check }) => check.type === 'command')

/** Returns why parallel tries could disturb each other, or undefined if they cannot. `objects` are the manifests and the cluster's pods. */
export function reasonForOneJob(base: Plan, runtime: string, objects: readonly KubeObject[]): string | undefined {
  const probe = base.probes.find(({ check }) => 'url' in check)
  if (probe) return `the probe "${probe.name}" has a "url" instead of a "service"`
  if (runtime === 'sim')
    return hasHostCommands(base) ? "commands on the host share the machine's ports unless the runtime is oci" : undefined
  if (runtime !== 'oci') return `pods of the ${runtime} runtime share the machine's files and ports`
  const onDisk = objects.find(usesHostFiles)
  if (onDisk) return `${describeObject(onDisk)} uses the machine's files`
  const outward = objects.find(leadsOutside)
  return outward && `${describeObject(outward)} refers to a server outside the cluster`
}

function usesHostFiles(object: KubeObject): boolean {
  return object.kind === 'PersistentVolume' || (ofKind('Pod', object)?.spec?.volumes ?? []).some(({ hostPath }) => hostPath)
}

function leadsOutside(object: KubeObject): boolean {
  const text = JSON.stringify(object)
  return ofKind('Service', object)?.spec?.type === 'ExternalName' || [hostName, ...engineHostNames].some((name) => text.includes(name))
}
