/** Checks that each autoscaler can act on its workload. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { findCondition } from '../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { MetricSpec } from '../../../kubernetes/api/types/autoscaling-v2.js'
import type { PodSpec } from '../../../kubernetes/api/types/core-v1.js'
import { podSpecOf, scales } from '../objects.js'
import type { Autoscaler, Rehearsal } from '../rehearsal.js'

const targetField = ['spec', 'scaleTargetRef']

export async function checkAutoscalers(run: Rehearsal): Promise<void> {
  for (const autoscaler of run.autoscalers()) await checkAutoscaler(run, autoscaler)
}

async function checkAutoscaler(run: Rehearsal, autoscaler: Autoscaler): Promise<void> {
  const target = [...run.applied.values()].find((one) => scales(autoscaler, one))
  if (!target) return
  const active = findCondition(autoscaler.status?.conditions, 'ScalingActive')
  if (active?.reason === 'AmbiguousSelector') return reportConflict(run, autoscaler, target)
  const hasCustomMetrics = autoscaler.spec.metrics?.some(({ type }) => type !== 'Resource' && type !== 'ContainerResource')
  if (hasCustomMetrics)
    run.ledger.assumed.assume(
      'idle-load',
      'The custom and external metrics of these autoscalers ask for no change',
      describeObject(autoscaler),
    )
  if (active?.status === 'False') noteMissingRequest(run, autoscaler, describeObject(target))
}

/** Reports an autoscaler that selects the same pods as another autoscaler. The autoscalers of one workload share one finding. */
async function reportConflict(run: Rehearsal, object: Autoscaler, target: KubeObject): Promise<void> {
  const { ledger } = run
  const isReported = (autoscaler: Autoscaler): boolean => ledger.has('autoscaler-conflict', autoscaler)
  // An earlier report of this same autoscaler may be a note from before the upgrade, which the finding must replace.
  const isReportedForRival = !isReported(object) && run.autoscalers(target).some(isReported)
  if (isReportedForRival) return
  const workloads = [describeObject(target)]
  const message = `${describeObject(object)} never acts on its metrics, because another autoscaler selects the same pods.`
  const remedy = 'Give each workload one autoscaler, and a selector that matches only its own pods.'
  ledger.add({ rule: 'autoscaler-conflict', object, field: targetField, workloads, message, remedy, why: await ledger.why(object) })
}

/**
 * Returns the resource of a utilization metric if a measured container does not request it. An autoscaler measures sidecars, but no other
 * init containers. A request of the whole pod is enough, unless the metric names one container.
 */
function missingRequestOf({ resource, containerResource }: MetricSpec, pod: PodSpec): string | undefined {
  const metric = resource ?? containerResource
  if (metric?.target.type !== 'Utilization') return undefined
  if (resource && pod.resources?.requests?.[metric.name]) return undefined
  const sidecars = (pod.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  const measured = [...pod.containers, ...sidecars].filter(({ name }) => !containerResource || name === containerResource.container)
  return measured.some(({ resources }) => !resources?.requests?.[metric.name]) ? metric.name : undefined
}

/** Notes a utilization target for a resource that some container does not request. Utilization is usage divided by the request. */
function noteMissingRequest({ pods, ledger }: Rehearsal, object: Autoscaler, workload: string): void {
  const [sample] = pods.present(workload)
  if (!sample) return
  const [unrequested] = (object.spec.metrics ?? []).flatMap((metric) => missingRequestOf(metric, podSpecOf(sample.pod)) ?? [])
  if (!unrequested) return
  const message = `${describeObject(object)} cannot compute a utilization, because a container of ${workload} has no ${unrequested} request.`
  const remedy = 'Set the request on every container, unless a LimitRange does.'
  ledger.add({ rule: 'autoscaler-inactive', isNote: true, object, field: ['spec', 'metrics'], workloads: [workload], message, remedy })
}
