/** Installs the application for `troupe chaos run --manifests`. */

import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { recordDiagnostics } from '../../cluster/threads/drivers/diagnostics.js'
import { checkPowerLoss } from '../../cluster/threads/drivers/runtime-checks.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { CallOptions } from '../../cluster/threads/handle/options.js'
import type { Cluster } from '../../cluster/threads/types.js'
import type { Plan } from '../../faults/plan/plan.js'
import { mayHaveTraffic, testPodRefs } from '../../faults/plan/workloads.js'
import { describeProblem, isUp } from '../../faults/verdicts/invariants/pod-health.js'
import { isAwaited, whyUnready } from '../../faults/verdicts/set-up.js'
import { conditionIs, findCondition } from '../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { PersistentVolumeClaimSpec, Pod, Service } from '../../kubernetes/api/types/core-v1.js'
import { awaitRollout, currentOf, type RolloutOptions } from './rollout.js'

const operatorQuietMs = 10_000
const clientNode = 'clients'
const clientTaint = { key: 'troupe.dev/clients', effect: 'NoSchedule' } as const

export const namespaceOf = ({ metadata }: Unstructured): string => metadata.namespace ?? 'default'

export interface DeployLimits extends RolloutOptions {
  /** A Job whose pods this plan uses or selects is part of the test, so it is not awaited. */
  readonly plan?: Plan | undefined
}

/** Resolves with a warning if an operator has not finished in time. An error of the wait has `details.diagnostics`. */
export async function deploy(cluster: Cluster, objects: readonly Unstructured[], options: DeployLimits): Promise<string | undefined> {
  const limits = callOptionsOf(options)
  const applied = objects.length > 0 ? await cluster.apply(objects, limits) : []
  const recorder = recordDiagnostics(cluster)
  for (const object of applied) recorder.observe(object as KubeObject)
  try {
    const awaited = applied.filter(
      (one) => isAwaited(one as KubeObject) && !(one.kind === 'Job' && options.plan && isUnderTest(one, options.plan, applied)),
    )
    await awaitRollout(cluster, recorder, awaited, options)
    const custom = applied.filter(({ apiVersion }) => apiVersion.includes('.') && !apiVersion.includes('.k8s.io/'))
    return custom.length > 0 ? recorder.secrets.maskData(await awaitOperators(cluster, custom, limits)) : undefined
  } catch (error) {
    throw new CodedError(codeOf(error) ?? 'StartFailed', recorder.secrets.mask(messageOf(error)), {
      cause: error,
      details: { diagnostics: await recorder.collect() },
    })
  } finally {
    recorder.stop()
  }
}

const callOptionsOf = ({ plan, isPatient, onNotice, ...limits }: DeployLimits): CallOptions => limits

/** A set-up Job often shares the labels of its application, so the plan's labels must select nothing but Jobs. */
function isUnderTest(job: Unstructured, plan: Plan, applied: readonly Unstructured[]): boolean {
  const selectors = plan.steps.flatMap(({ fault }) => ('selector' in fault ? [fault.selector.labelSelectors ?? {}] : []))
  return [...selectors, ...testPodRefs(plan).flatMap(({ labels }) => (labels ? [labels] : []))].some((labels) => {
    const selected = applied.filter((one) => {
      const pod = one.kind === 'Pod' ? one : one.spec?.template
      return pod && Object.entries(labels).every(([key, value]) => pod.metadata?.labels?.[key] === value)
    })
    return selected.includes(job) && selected.every(({ kind }) => kind === 'Job')
  })
}

/** By the conventions of kstatus. */
function unfinishedWork({ kind, metadata, status }: Unstructured): string | undefined {
  const conditions = Array.isArray(status?.conditions) ? status.conditions : []
  if (status?.observedGeneration < (metadata.generation ?? 0)) return `the operator has not seen the latest ${kind} ${metadata.name}`
  const isBusy = conditionIs(conditions, 'Reconciling', 'True') || (findCondition(conditions, 'Ready')?.status ?? 'True') !== 'True'
  return isBusy ? `${kind} ${metadata.name} is not Ready` : undefined
}

/** Not every operator reports that it is done, so this also waits until the pods beside its resources stay ready and the same. */
async function awaitOperators(cluster: Cluster, resources: readonly Unstructured[], limits: CallOptions): Promise<string | undefined> {
  const namespaces = new Set(resources.map(namespaceOf))
  const deadline = performance.now() + (limits.timeoutMs ?? 0) + operatorQuietMs
  // An operator may replace a Job that failed, so that does not end the set-up.
  let failedJob: string | undefined
  for (let known = '', since = performance.now(); performance.now() - since < operatorQuietMs; await sleep(500, undefined, limits)) {
    const pods = (await cluster.client.list('pods', { ...limits, allNamespaces: true })).filter((pod) =>
      namespaces.has(pod.metadata.namespace ?? ''),
    )
    const unready = pods.find((pod) => !isUp(pod) && !isPodTerminal(pod) && isAwaited({ ...pod, kind: 'Pod' } as KubeObject))
    // An operator may delete a resource that it has carried out.
    const current = await Promise.all(resources.map((one) => currentOf(cluster, one, limits)))
    const isTheirs = ({ metadata }: Unstructured): boolean =>
      resources.some((one) => one.metadata.uid === metadata.ownerReferences?.[0]?.uid)
    const jobs = (await cluster.client.list('jobs', { ...limits, allNamespaces: true })).filter(isTheirs) as KubeObject[]
    const states = jobs.filter(isAwaited).flatMap((job) => whyUnready(job, job, []) ?? [])
    failedJob = states.find(({ isFinal }) => isFinal)?.message
    const work = states.find(({ isFinal }) => !isFinal)?.message ?? current.map((one) => one && unfinishedWork(one)).find(Boolean)
    const problem = unready ? describeProblem(unready) : work
    const uids = pods.map(({ metadata }) => metadata.uid).join()
    if (problem || uids !== known) [known, since] = [uids, performance.now()]
    if (performance.now() <= deadline) continue
    if (unready) throw new CodedError('WaitTimeout', `Cannot set up the application: ${problem}`)
    return `Warning: the run starts although ${problem ?? 'pods are still being replaced'}`
  }
  return failedJob && `Warning: the run starts although ${failedJob}`
}

/** Keeps the objects that have no namespace. Deleting a Namespace or a CRD would delete more than the manifests list. */
export async function redeploy(cluster: Cluster, objects: readonly Unstructured[], options: DeployLimits): ReturnType<typeof deploy> {
  const limits = callOptionsOf(options)
  const namespaced = (await cluster.client.apiResources(limits)).filter((one) => one.namespaced).map(({ kind }) => kind)
  const own = objects.filter(({ kind, metadata }) => namespaced.includes(kind) && metadata.name)
  const lasting = objects.find(({ kind }) => kind === 'PersistentVolume')
  if (lasting)
    throw new CodedError(
      'InvalidOption',
      `Cannot delete the data: the manifests define the PersistentVolume "${lasting.metadata.name}", which would keep it`,
    )
  const claims: Unstructured[] = []
  for (const set of own.filter(({ kind }) => kind === 'StatefulSet')) {
    const prefixes = (set.spec?.volumeClaimTemplates ?? []).map(({ metadata }: Unstructured) => `${metadata.name}-${set.metadata.name}`)
    for (const { metadata } of await cluster.client.list('persistentvolumeclaims', { ...limits, namespace: namespaceOf(set) }))
      if (prefixes.includes(/^(.*)-\d+$/.exec(metadata.name)?.[1]))
        claims.push({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata })
  }
  await cluster.delete(own, { ...limits, propagationPolicy: 'Foreground' })
  await cluster.delete(claims, limits)
  return deploy(cluster, objects, options)
}

/** As a phrase that starts with "needs". */
export function whyNoPowerLoss(runtime: string, objects: readonly Unstructured[] = []): string | undefined {
  const claims: { spec?: PersistentVolumeClaimSpec }[] = objects.flatMap((one) =>
    one.kind === 'PersistentVolumeClaim' ? one : (one.spec?.volumeClaimTemplates ?? []),
  )
  const isShared = claims.some(({ spec }) => spec?.volumeMode === 'Block' || spec?.accessModes?.some((mode) => mode.endsWith('Many')))
  return checkPowerLoss(runtime) ?? (isShared ? 'needs claims that one node mounts as a file system' : undefined)
}

/** The parameters of a StorageClass cannot be changed, so the default one is replaced. */
export async function enablePowerLoss(cluster: Cluster, limits: CallOptions): Promise<void> {
  const standard = (await cluster.client.get('storageclass/standard', limits)) as Unstructured
  await cluster.delete(standard, limits)
  await cluster.apply({ ...standard, allowVolumeExpansion: false, parameters: { powerLoss: 'true' } }, limits)
}

/** Moves the pods that only run clients and probes to a node of their own, so that all other nodes can fail. It changes `objects`. */
export async function separateClients(cluster: Cluster, objects: readonly Unstructured[], plan: Plan, limits: CallOptions): Promise<void> {
  const movable = objects.flatMap((object) => {
    const pod: Pod | undefined = object.kind === 'Pod' ? object : object.kind === 'DaemonSet' ? undefined : object.spec?.template
    if (!pod?.metadata || !pod.spec || pod.spec.nodeName || pod.spec.nodeSelector || pod.spec.affinity) return []
    const ownerOf = (name: string): string => (object.kind === 'StatefulSet' ? name.replace(/-\d+$/, '') : name)
    const runsTest = testPodRefs(plan).some(
      ({ namespace, name, labels = {} }) =>
        namespace === namespaceOf(object) &&
        (name
          ? ownerOf(name) === object.metadata.name
          : Object.entries(labels).every(([key, value]) => pod.metadata.labels?.[key] === value)),
    )
    const services = objects.filter((one) => one.kind === 'Service' && namespaceOf(one) === namespaceOf(object))
    return runsTest && !mayHaveTraffic(pod, services as Service[]) ? [pod.spec] : []
  })
  if (movable.length === 0) return
  await cluster.nodes.add({ ...limits, name: clientNode, taints: [clientTaint] })
  for (const spec of movable) {
    spec.nodeSelector = { 'kubernetes.io/hostname': clientNode }
    spec.tolerations = [...(spec.tolerations ?? []), { ...clientTaint, operator: 'Exists' }]
  }
}
