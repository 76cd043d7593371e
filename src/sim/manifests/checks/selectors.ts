/** Checks that the autoscalers, Services and budgets of a release have found their pods. */
import { findCondition } from '../../../api/meta/conditions.js'
import { describeObject } from '../../../chaos/invariants/cluster-state.js'
import { containersIn, podMetadataOf, scales } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Autoscaler, Rehearsal } from '../rehearsal.js'
import { budgetKind, hasSelector, selectorOf } from './groups.js'

export async function checkSelectors(run: Rehearsal): Promise<void> {
  for (const autoscaler of run.autoscalers()) await checkAutoscaler(run, autoscaler)
  const templates = [...run.applied.values()].map(
    (one) => ({ pod: { metadata: { ...one.metadata, labels: podMetadataOf(one).labels } } }) as TrackedPod,
  )
  for (const object of [...run.cluster.all('Service').filter(hasSelector), ...run.cluster.all(budgetKind)]) {
    if ([...templates, ...run.pods.all].some(selectorOf(object))) continue
    const remedy = 'Correct the selector, unless another program creates or labels its pods.'
    const message = `${describeObject(object)} selects no pod of the input.`
    run.ledger.add({ rule: 'selects-nothing', isNote: true, object, field: ['spec', 'selector'], message, remedy })
  }
}

async function checkAutoscaler(run: Rehearsal, object: Autoscaler): Promise<void> {
  const { ledger } = run
  const [name, { scaleTargetRef, metrics = [] }] = [describeObject(object), object.spec]
  const target = [...run.applied.values()].find((one) => scales(object, one))
  const field = ['spec', 'scaleTargetRef']
  if (!target) {
    const message = `${name} scales ${scaleTargetRef.kind} ${scaleTargetRef.name}, which is no workload of the input.`
    return ledger.add({
      rule: 'selects-nothing',
      isNote: true,
      object,
      field,
      message,
      remedy: 'Correct the name, unless it is made elsewhere.',
    })
  }
  const workloads = [describeObject(target)]
  const active = findCondition(object.status?.conditions, 'ScalingActive')
  if (active?.reason === 'AmbiguousSelector') {
    if (run.autoscalers(target).some((one) => ledger.has('autoscaler-conflict', one)) && !ledger.has('autoscaler-conflict', object)) return
    const message = `${name} never acts on its metrics, because another autoscaler selects the same pods.`
    const remedy = 'Give each workload one autoscaler, and a selector that matches only its own pods.'
    return ledger.add({ rule: 'autoscaler-conflict', object, field, workloads, message, remedy, why: await ledger.why(object) })
  }
  if (metrics.some(({ type }) => !type.endsWith('Resource')))
    ledger.assumed.add('The custom and external metrics of these autoscalers ask for no change', name)
  const { spec = { containers: [] } } = run.pods.present(workloads[0])[0]?.pod ?? {}
  const unrequested = metrics.find(
    ({ resource }) =>
      resource?.target.type === 'Utilization' && containersIn(spec).some(({ resources }) => !resources?.requests?.[resource.name]),
  )
  if (active?.status !== 'False' || !unrequested) return
  const message = `${name} cannot compute a utilization, because a container of ${workloads[0]} has no ${unrequested.resource?.name} request.`
  const remedy = 'Set the request on every container, unless a LimitRange does.'
  ledger.add({ rule: 'autoscaler-inactive', isNote: true, object, field: ['spec', 'metrics'], workloads, message, remedy })
}
