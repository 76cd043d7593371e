/** Checks that the autoscalers, Services and budgets of a release have found their pods. */
import { findCondition } from '../../../api/meta/conditions.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { Service } from '../../../api/types/core-v1.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { containersIn, podMetadataOf, podSpecOf, scales } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Autoscaler, Rehearsal } from '../rehearsal.js'
import { budgetKind, hasSelector, selectorOf } from './groups.js'

export async function checkSelectors(run: Rehearsal): Promise<void> {
  for (const autoscaler of run.autoscalers()) await checkAutoscaler(run, autoscaler)
  for (const service of run.cluster.all<KubeObject & Service>('Service').filter(hasSelector)) checkPorts(run, service)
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

function checkPorts({ pods, ledger }: Rehearsal, object: KubeObject & Service): void {
  const containers = pods
    .present()
    .filter(selectorOf(object))
    .flatMap(({ pod }) => containersIn(podSpecOf(pod)))
  const names = containers.flatMap(({ ports = [] }) => ports.map(({ name }) => name))
  for (const [i, { port, targetPort }] of (object.spec?.ports ?? []).entries()) {
    if (containers.length === 0 || typeof targetPort !== 'string' || names.includes(targetPort)) continue
    const message = `Port ${port} of ${describeObject(object)} has no endpoints, because none of its pods has a port named ${targetPort}.`
    const remedy = 'Correct the name, unless an injected container has that port.'
    ledger.add({ rule: 'selects-nothing', isNote: true, object, field: ['spec', 'ports', i, 'targetPort'], message, remedy })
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
