/** Checks the Kubernetes invariants against the store events of a run. */

import { isCustom } from '../../faults/verdicts/custom-resources.js'
import type { Invariant } from '../../faults/verdicts/invariants/invariant.js'
import { kubernetesInvariants } from '../../faults/verdicts/invariants/kubernetes/catalog.js'
import { createMonitor } from '../../faults/verdicts/invariants/monitor.js'
import type { Violation } from '../../faults/verdicts/invariants/violation.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { StoredEvent } from './observer.js'
import type { Settings } from './options.js'

export const invariantsOf = ({ ignore }: Settings): Invariant[] => kubernetesInvariants.filter(({ name }) => !ignore.includes(name))

/** `initial` are the objects that existed at `beganMs`, before the first event. */
export function violationsOf(
  settings: Settings,
  initial: readonly KubeObject[],
  beganMs: number,
  events: readonly StoredEvent[],
): Violation[] {
  const monitor = createMonitor({ invariants: invariantsOf(settings) })
  const inOrder = initial.toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
  for (const object of inOrder) monitor.observe({ type: 'ADDED', object, timeMs: beganMs, isInitial: true })
  // Hunt itself releases the leases of a killed operator.
  const checked = events.filter(({ object }) => object.kind !== 'Lease' || isCustom(object))
  return [...checked.flatMap((event) => monitor.observe(event)), ...monitor.finish()]
}
