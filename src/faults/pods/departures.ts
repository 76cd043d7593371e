/** Watches the pods of a fault, and reports each one that stops serving its workload. Its replacement does not have the fault. */

import { silentLogger } from '../../base/log.js'
import { createRandom } from '../../base/random.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { createReflector, type ReflectorSink } from '../../kubernetes/client/reflector.js'
import { pods } from '../../kubernetes/client/resources.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import type { PodFault } from '../types/pods.js'

export type Departure = 'was deleted' | 'terminated' | 'changed its address' | 'no longer runs the container'

/** These replace a pod as soon as it starts to terminate. Any other pod keeps its fault during its grace period. */
const eagerOwners: readonly string[] = ['ReplicaSet', 'ReplicationController', 'Job']

/** I/O and clock faults follow a container through its restarts, so only its last exit ends them. */
function hasEndedForGood({ spec, status }: Pod, name: string | undefined): boolean {
  const named = <T extends { readonly name: string }>(all: readonly T[] = []) => all.find((one) => one.name === name)
  const init = named(spec?.initContainers)
  const exit = named(init ? status?.initContainerStatuses : status?.containerStatuses)?.state?.terminated
  const { restartPolicy = init ? 'OnFailure' : spec?.restartPolicy, restartPolicyRules } = init ?? named(spec?.containers) ?? {}
  if (!exit || restartPolicyRules?.length) return false
  return restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && exit.exitCode === 0)
}

function departureOf(fault: PodFault, before: Pod, now: Pod | undefined): Departure | undefined {
  if (!now) return 'was deleted'
  const isDeleted = now.metadata.deletionTimestamp !== undefined && before.metadata.deletionTimestamp === undefined
  if (isDeleted && (isPodTerminal(now) || eagerOwners.includes(controllerOf(now)?.kind ?? ''))) return 'was deleted'
  if (isPodTerminal(now)) return 'terminated'
  if ('volumePath' in fault || fault.type === 'pod-clock-skew') {
    const names = fault.containerNames ?? [now.spec?.containers[0]?.name]
    if (names.every((name) => hasEndedForGood(now, name))) return 'no longer runs the container'
  }
  return before.status?.podIP && now.status?.podIP && before.status.podIP !== now.status.podIP ? 'changed its address' : undefined
}

/** It may report a pod more than once. */
export function watchDepartures(
  cluster: FaultTarget,
  fault: PodFault,
  watched: readonly Pod[],
  signal: AbortSignal,
  onDeparture: (pod: Pod, departure: Departure) => void,
): void {
  const byUid = (some: readonly Pod[]) => new Map(some.map((pod) => [pod.metadata.uid, pod]))
  const compare = (before: Pod | undefined, now: Pod | undefined): void => {
    const departure = before && departureOf(fault, before, now)
    if (departure && !signal.aborted) onDeparture(before, departure)
  }
  const common = { client: clientOf(cluster), resource: pods, clock: cluster.clock, log: silentLogger, signal }
  for (const namespace of new Set(watched.map(({ metadata }) => metadata.namespace ?? ''))) {
    const known = byUid(watched.filter(({ metadata }) => metadata.namespace === namespace))
    const sink: ReflectorSink<Pod> = {
      listing() {},
      bookmark() {},
      apply: (type, pod) => compare(known.get(pod.metadata.uid), type === 'DELETED' ? undefined : pod),
      replace(items) {
        const listed = byUid(items)
        for (const [uid, before] of known) compare(before, listed.get(uid))
      },
    }
    void createReflector<Pod>({ ...common, select: { namespace }, sink, random: createRandom(namespace) }).run()
  }
}
