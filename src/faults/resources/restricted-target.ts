/** The cluster as a chaos object sees it. Unless an administrator wrote the object, its verdict covers only the namespaces that it selects. */
import { rightsAnnotation } from '../../kubernetes/api/chaos-rights.js'
import type { FaultTarget } from '../fault-target.js'
import type { ClusterMonitor } from '../live-checks.js'
import { refusePlan } from '../plan/plan-reader.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import { type ChaosObject, isRestricted, type ObjectPlan } from './experiment.js'
import { requiredRights } from './rights.js'

/** Throws code 'InvalidPlan' if the API server has not authorized what the object does. */
export function targetFor(cluster: FaultTarget, object: ChaosObject, parsed: ObjectPlan): FaultTarget {
  if (!isRestricted(object)) return cluster
  if (object.metadata.annotations?.[rightsAnnotation] !== 'namespaced')
    refusePlan('the object', "was not authorized, because its CRD was not Troupe's when it was written. Create it again")
  const namespaces = new Set([object.metadata.namespace ?? ''])
  for (const right of requiredRights(object, parsed)) {
    if (right.type === 'administrator')
      refusePlan(right.field, `needs a cluster administrator, but the object has the annotation ${rightsAnnotation}`)
    if (right.type === 'resource' && right.resource === 'chaosplans') namespaces.add(right.namespace)
  }
  const { monitor } = cluster
  return {
    ...cluster,
    crashes: () => [],
    ...(monitor && { monitor: async (limits) => restrictMonitor(await monitor(limits), namespaces) }),
  }
}

function restrictMonitor(monitor: ClusterMonitor, namespaces: ReadonlySet<string>): ClusterMonitor {
  /** The text begins with an object, as in `Pod default/web-0`. */
  const isVisible = (text: string): boolean => namespaces.has(/^\S+ ([^\s/]+)\//.exec(text)?.[1] ?? '')
  const visible = (violations: readonly Violation[]): Violation[] =>
    violations.flatMap((violation) => {
      const objects = violation.objects.filter(isVisible)
      if (objects.length === 0) return []
      return objects.length === violation.objects.length
        ? violation
        : { ...violation, objects, message: "involves objects outside the plan's namespaces" }
    })
  return {
    preexisting: visible(monitor.preexisting),
    unchecked: monitor.unchecked,
    unconverged: async () => visible(await monitor.unconverged()),
    async awaitProbation(signal) {
      for (;;) {
        const interrupted = await monitor.awaitProbation(signal)
        if (interrupted.length === 0 || visible(interrupted).length > 0) return visible(interrupted)
        // Another namespace's pod has ended the wait, which says nothing about the plan's own.
        const own = visible(await monitor.unconverged())
        const broken = own.filter(({ invariant }) => invariant !== 'StaysReady')
        if (own.length === 0 || broken.length > 0) return broken
      }
    },
    violations: () => visible(monitor.violations()),
    summary() {
      const { nodes, workloads, worse, targetedWhileBroken, neverUp, backOffs = [], usedUp = [], logs = [] } = monitor.summary()
      const isOwn = ({ workload }: { readonly workload: string }): boolean => isVisible(workload)
      return {
        nodes,
        workloads,
        worse: worse.filter(isVisible),
        targetedWhileBroken,
        neverUp: neverUp.filter(isVisible),
        backOffs: backOffs.filter(isOwn),
        usedUp: usedUp.filter(isOwn),
        logs: logs.filter(isOwn),
      }
    },
    objects: () => monitor.objects().filter(({ metadata }) => namespaces.has(metadata.namespace ?? '')),
    disturb: monitor.disturb.bind(monitor),
    fault: monitor.fault.bind(monitor),
    expect: monitor.expect.bind(monitor),
    declareIdle: monitor.declareIdle.bind(monitor),
    stop: monitor.stop.bind(monitor),
  }
}
