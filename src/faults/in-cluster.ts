/** Finds the pods and Services that probes and clients name, and refuses those that a cluster cannot run. */

import { CodedError, codeOf, messageOf } from '../base/errors.js'
import type { Pod, Service } from '../kubernetes/api/types/core-v1.js'
import { services } from '../kubernetes/client/resources.js'
import { isNotFound } from '../kubernetes/client/status-error.js'
import { clientOf, type FaultTarget, type PodAccess, type ProgramOptions, type ServiceRequest } from './fault-target.js'
import type { Plan, ServiceRef } from './plan/plan.js'
import { refusePlan } from './plan/plan-reader.js'
import type { PodRef } from './plan/references.js'
import { matchingPods } from './pods/selector.js'
import { show } from './verdicts/report/parts.js'

/** The error of a check that could not be made now, which says nothing about the application. */
export const unavailable = (message: string): CodedError => new CodedError('Unavailable', message)

const describePod = ({ namespace, name, labels }: PodRef): string =>
  name ? `the pod ${namespace}/${name}` : `a pod with the labels ${show(labels)} in the namespace ${namespace}`

/** Each pod and Service that a plan's probes, clients and commands use, with its path in the plan. */
export function inClusterUses({ steps, probes, clients = [] }: Plan): { path: string; namespace: string; pod?: PodRef }[] {
  const usesOf = (path: string, pod: PodRef | undefined) => (pod ? [{ path, namespace: pod.namespace, pod }] : [])
  return [
    ...steps.flatMap(({ fault }, i) => (fault.type === 'command' ? usesOf(`steps[${i}].fault.pod`, fault.pod) : [])),
    ...clients.flatMap(({ pod }, i) => usesOf(`clients[${i}].pod`, pod)),
    ...probes.flatMap(({ check }, i) => {
      const path = `probes[${i}].check`
      if (check.type === 'exec') return usesOf(`${path}.pod`, check.pod)
      if (!('service' in check)) return []
      return [{ path: `${path}.service`, namespace: check.service.split('/')[0] ?? '' }, ...usesOf(`${path}.from`, check.from)]
    }),
  ]
}

/** Throws code 'InvalidPlan'. A simulated pod would pass every command without running it. */
export function checkRuntime({ pods, nodes }: FaultTarget, plan: Plan): void {
  const runtime = nodes?.runtime ?? 'sim'
  const [first] = inClusterUses(plan)
  if (first && (!pods || runtime === 'sim')) refusePlan(first.path, 'needs real pods, and the pods of this cluster are simulated')
  // The process runtime has no pod networks, and its proxy accepts a connection before it tries an endpoint.
  for (const [i, { check }] of plan.probes.entries())
    if (runtime !== 'oci' && 'service' in check && (check.from || check.type === 'tcp'))
      refusePlan(
        `probes[${i}].check`,
        `has ${check.from ? '"from"' : 'type tcp'}, which needs the oci runtime; this cluster uses ${runtime}`,
      )
}

const lookupMs = 500
const lastFound = new WeakMap<object, unknown>()

/** Uses the last result for `ref` while the API server is slow or down, because an application keeps running then. */
function lookUp<T>({ clock }: FaultTarget, ref: object, find: () => Promise<T>): Promise<T> {
  const known = lastFound.get(ref) as T | undefined
  return new Promise((resolve, reject) => {
    const timer = known ? clock.after(lookupMs, () => resolve(known)) : undefined
    find()
      .then((found) => {
        lastFound.set(ref, found)
        resolve(found)
      })
      .catch((error: unknown) => {
        const isFromApi = codeOf(error) !== 'Unavailable' && codeOf(error) !== 'InvalidPlan'
        if (isFromApi && known) resolve(known)
        else reject(isFromApi ? unavailable(`cannot read from the API server: ${messageOf(error)}`) : error)
      })
      .finally(() => timer?.cancel())
  })
}

export const containerOf = ({ metadata, spec }: Pod, { container }: Pick<PodRef, 'container'>): string =>
  container ?? metadata.annotations?.['kubectl.kubernetes.io/default-container'] ?? spec?.containers[0]?.name ?? ''

export const runsContainer = ({ status }: Pod, container: string): boolean =>
  [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].some(
    ({ name, state }) => name === container && state?.running,
  )

export const podsOf = (cluster: FaultTarget, { namespace, name, labels = {} }: PodRef): Promise<Pod[]> =>
  matchingPods(clientOf(cluster), name ? { pods: { [namespace]: [name] } } : { namespaces: [namespace], labelSelectors: labels })

export function findPod(cluster: FaultTarget, ref: PodRef): Promise<Pod> {
  return lookUp(cluster, ref, async () => {
    const found = await podsOf(cluster, ref)
    const running = found.filter((pod) => runsContainer(pod, containerOf(pod, ref)) && !pod.metadata.deletionTimestamp)
    const local = running.find(({ spec }) => cluster.actors().some(({ name }) => name === `kubelet-${spec?.nodeName}`))
    if (local) return local
    if (running.length > 0)
      throw new CodedError('InvalidPlan', `${describePod(ref)} is on a node that has no kubelet in this cluster's process`)
    const container = ref.container ? `container ${show(ref.container)}` : 'container'
    throw unavailable(found.length > 0 ? `${describePod(ref)} has no running ${container}` : `cannot find ${describePod(ref)}`)
  })
}

function findAddress(cluster: FaultTarget, ref: ServiceRef): Promise<{ host: string; port: number }> {
  const [namespace = '', name = ''] = ref.service.split('/')
  const refuse = (problem: string): never => {
    throw new CodedError('InvalidPlan', `the Service ${ref.service} ${problem}`)
  }
  return lookUp(cluster, ref, async () => {
    const { spec } = await clientOf(cluster)
      .get<Service>(services, name, { namespace })
      .catch((error: unknown) => Promise.reject(isNotFound(error) ? unavailable(`cannot find the Service ${ref.service}`) : error))
    const host = spec?.clusterIP && spec.clusterIP !== 'None' ? spec.clusterIP : refuse('has no cluster IP; use a probe of type exec')
    const ports = (spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    const [found, other] = ports.filter(({ port, name }) => ref.port === undefined || ref.port === port || ref.port === name)
    if (found && !other) return { host, port: found.port }
    return refuse(`needs "port" to be one of its TCP ports: ${ports.map(({ port }) => port).join(', ') || 'it has none'}`)
  })
}

export const accessOf = ({ pods }: FaultTarget): PodAccess => pods as PodAccess

/** Resolves with the exit code. Rejects with code 'Unavailable' or 'InvalidPlan' if the command cannot run. */
export async function runInPod(cluster: FaultTarget, ref: PodRef, command: readonly string[], options: ProgramOptions): Promise<number> {
  const pod = await findPod(cluster, ref)
  return accessOf(cluster).exec(pod, containerOf(pod, ref), command, options)
}

/** Resolves with the HTTP status, or with 0 for a connection without `path`. */
export async function callService(
  cluster: FaultTarget,
  ref: ServiceRef & { readonly path?: string },
  options: Pick<ProgramOptions, 'signal' | 'onStart'>,
): Promise<number> {
  const [address, from] = await Promise.all([findAddress(cluster, ref), ref.from && findPod(cluster, ref.from)])
  const [namespace, name] = ref.service.split('/')
  const request: ServiceRequest = { ...address, fromPod: from?.metadata.uid, path: ref.path, hostName: `${name}.${namespace}.svc` }
  options.onStart?.()
  return accessOf(cluster).request(request, options.signal)
}
