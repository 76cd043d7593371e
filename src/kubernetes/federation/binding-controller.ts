/** Schedules each selected template into a ResourceBinding and one Work per member, and aggregates the Works' status back. */

import { CodedError, messageOf } from '../../base/errors.js'
import { findCondition, setCondition } from '../api/meta/conditions.js'
import { semanticallyEqual } from '../api/meta/equality.js'
import { ApiError } from '../api/meta/status.js'
import { formatTime } from '../api/meta/time.js'
import { equalJson } from '../api/patch/json-patch.js'
import type { Informer } from '../client/informer.js'
import { type ApiObject, keyOf, type ResourceType, splitKey } from '../client/resources.js'
import { type ControllerKit, enqueueSelf, type ReconcileResult } from '../controllers/framework/controller.js'
import { aggregateStatus, groupKindOf, isExpiringJob, isReservedNamespace, replicasOf } from './interpreter.js'
import { executionSpaceOf, memberOf, policyAnnotation, workFinalizer } from './names.js'
import { ignoreNotFound, isReady, onAnyChange, writeStatus } from './objects.js'
import { render } from './overrides.js'
import {
  clusters,
  type Manifest,
  type MemberCluster,
  type MemberStatus,
  type OverridePolicy,
  overridePolicies,
  type PropagationPolicy,
  propagationPolicies,
  type ResourceBinding,
  resourceBindings,
  type Schedule,
  type Work,
  works,
} from './resources.js'
import { assign, effectiveTargets, evictionTasks } from './schedule.js'
import { choosePolicy, matchesCluster, overridesFor } from './selection.js'
import { kindKeyOf, Templates } from './templates.js'
import { bindingKeyOf, manifestOf, workNameOf } from './work-keys.js'

/** The queue's key for updating the set of watched kinds. All other keys are those of bindings. */
const kindsKey = 'kinds'
const recheckMs = 5000

interface Subject {
  readonly key: string
  readonly template: Manifest
  readonly resource: ResourceType<Manifest>
}
type Selected = Subject & { readonly policy: PropagationPolicy }

/** The reasons of the Scheduled condition. */
const outcomes = {
  Success: 'The template is scheduled',
  NoPolicy: 'No PropagationPolicy selects the template. The members keep what they have.',
  NoClusterFit: 'No ready member matches the placement. The members keep what they have.',
  Unschedulable: 'Only Deployments, StatefulSets and ReplicaSets can be divided. Use replicaSchedulingType: Duplicated.',
}

const jobExpiryWarning = 'ttlSecondsAfterFinished has no effect on a propagated Job. Delete the Job on the hub when it has finished.'

export class BindingController {
  readonly #kit: ControllerKit
  readonly #templates: Templates
  readonly #clusters: Informer<MemberCluster>
  readonly #policies: Informer<PropagationPolicy>
  readonly #overrides: Informer<OverridePolicy>
  readonly #bindings: Informer<ResourceBinding>
  readonly #works: Informer<Work>

  constructor(kit: ControllerKit) {
    const { queue } = kit
    const indexes = { namespace: ({ metadata }: ApiObject) => [metadata.namespace ?? ''] }
    this.#kit = kit
    this.#templates = new Templates(kit)
    this.#clusters = kit.watch(clusters)
    this.#policies = kit.watch(propagationPolicies, { indexes })
    this.#overrides = kit.watch(overridePolicies, { indexes })
    this.#bindings = kit.watch(resourceBindings)
    this.#works = kit.watch(works, { indexes: { binding: (work) => [bindingKeyOf(manifestOf(work))] } })
    const policyChanged = onAnyChange(({ metadata }) => {
      queue.add(kindsKey)
      for (const template of this.#templates.inNamespace(metadata.namespace ?? '')) queue.add(bindingKeyOf(template))
    })
    this.#policies.addHandler(policyChanged)
    this.#overrides.addHandler(policyChanged)
    this.#bindings.addHandler(enqueueSelf(queue))
    this.#works.addHandler(onAnyChange((work) => queue.add(bindingKeyOf(manifestOf(work)))))
    const kindsChanged = (): void => queue.addAfter(kindsKey, recheckMs)
    this.#works.addHandler({ add: kindsChanged, delete: kindsChanged })
    this.#clusters.addHandler(
      onAnyChange(() => {
        for (const binding of this.#bindings.cache.list()) queue.add(keyOf(binding))
      }),
    )
  }

  async reconcile(key: string): Promise<ReconcileResult | undefined> {
    if (key === kindsKey) return this.#watchKinds()
    for (const work of this.#liveWorks(key)) {
      if (this.#templates.get(key).some(({ metadata }) => metadata.uid === work.spec.template.uid)) continue
      if (!(await this.#templates.isDeleted(work))) return { requeueAfterMs: recheckMs }
      await this.#delete(key, work)
    }
    const binding = this.#bindings.cache.get(key)
    const versions = this.#templates.get(key)
    const policies = this.#policies.cache.byIndex('namespace', splitKey(key).namespace)
    const { policy, template = versions[0] } = choosePolicy(policies, versions, binding?.metadata.annotations?.[policyAnnotation]) ?? {}
    // The garbage collector deletes the binding with its template.
    if (!template) return undefined
    const subject = { key, template, resource: this.#templates.resourceOf(template) }
    if (policy) return this.#propagate({ ...subject, policy }, binding)
    if (binding) await this.#report(subject, binding, 'NoPolicy')
    return undefined
  }

  async #watchKinds(): Promise<ReconcileResult | undefined> {
    const policies = [...this.#policies.cache.list(), ...this.#overrides.cache.list()]
    const selectors = policies.flatMap(({ spec }) => spec.resourceSelectors ?? [])
    const problems = await this.#templates.watch([...selectors, ...this.#works.cache.list().map(manifestOf)])
    for (const policy of policies) {
      const { namespace } = policy.metadata
      const warn = (message: string): void => this.#kit.events.event(policy, 'Warning', 'InvalidSelector', message)
      if (isReservedNamespace(namespace)) warn(`Objects in the namespace ${namespace} are never propagated`)
      for (const selector of policy.spec.resourceSelectors ?? []) {
        const problem = problems.get(kindKeyOf(selector))
        if (problem) warn(problem)
        if (selector.namespace && selector.namespace !== namespace)
          warn(`A policy cannot select objects in ${selector.namespace}, only in its own namespace`)
      }
    }
    return problems.size > 0 ? { requeueAfterMs: recheckMs } : undefined
  }

  async #propagate(subject: Selected, before: ResourceBinding | undefined): Promise<ReconcileResult | undefined> {
    const { template, policy } = subject
    const { placement = {} } = policy.spec
    if (!before && isExpiringJob(template)) this.#kit.events.event(template, 'Warning', 'FieldNotPropagated', jobExpiryWarning)
    const ready = this.#clusters.cache.list().filter((cluster) => isReady(cluster) && !cluster.metadata.deletionTimestamp)
    const replicas = replicasOf(template)
    const next = { replicas, clusters: assign(ready, placement, replicas) }
    const hasOwnCount = groupKindOf(template) === 'batch/Job' || template.spec?.['replicas'] !== undefined
    const isIndivisible = placement.replicaScheduling?.replicaSchedulingType === 'Divided' && replicas === undefined && hasOwnCount
    if (isIndivisible || next.clusters.length === 0) {
      const kept = await this.#bind(subject, before, before?.spec ?? { clusters: [], gracefulEvictionTasks: [] })
      await this.#report(subject, kept, isIndivisible ? 'Unschedulable' : 'NoClusterFit')
      return undefined
    }
    const tasks = evictionTasks(before?.spec, next, ready, this.#kit.now())
    let binding = await this.#bind(subject, before, { ...next, gracefulEvictionTasks: tasks })
    const targets = new Map(effectiveTargets(binding.spec).map((target) => [target.name, target.replicas]))
    const members: MemberStatus[] = []
    for (const cluster of ready)
      if (targets.has(cluster.metadata.name)) members.push(await this.#dispatch(subject, cluster, targets.get(cluster.metadata.name)))
    await this.#prune(subject, targets, ready)
    const hasMoved = members.every(
      ({ clusterName, health }) => health === 'Healthy' || tasks.some(({ fromCluster }) => fromCluster === clusterName),
    )
    if (hasMoved) binding = await this.#bind(subject, binding, { ...next, gracefulEvictionTasks: [] })
    await this.#report(subject, binding, 'Success', members)
    return tasks.length > 0 || members.some(({ applied }) => !applied) ? { requeueAfterMs: recheckMs } : undefined
  }

  /** A member that is only down keeps its Work, so that it finds its objects and their data in place when it returns. */
  async #prune({ key, policy }: Selected, targets: ReadonlyMap<string, unknown>, ready: readonly MemberCluster[]): Promise<void> {
    const { placement, preserveResourcesOnDeletion } = policy.spec
    for (const work of this.#liveWorks(key)) {
      const name = memberOf(work)
      if (targets.has(name)) continue
      const cluster = this.#clusters.cache.get(name)
      if (work.spec.preserveResourcesOnDeletion !== preserveResourcesOnDeletion)
        await this.#save(key, this.#works, { ...work, spec: { ...work.spec, preserveResourcesOnDeletion } })
      const isDown = !ready.some(({ metadata }) => metadata.name === name)
      if (!(cluster && isDown && matchesCluster(cluster, placement?.clusterAffinity))) await this.#delete(key, work)
    }
  }

  async #bind({ key, template, policy }: Selected, before: ResourceBinding | undefined, schedule: Schedule): Promise<ResourceBinding> {
    const { apiVersion, kind } = template
    const { name, namespace = '', uid = '' } = template.metadata
    const annotations = { ...before?.metadata.annotations, [policyAnnotation]: policy.metadata.name }
    const binding: ResourceBinding = {
      ...before,
      apiVersion: 'work.karmada.io/v1alpha2',
      kind: 'ResourceBinding',
      metadata: { ...before?.metadata, ...splitKey(key), annotations, ownerReferences: [{ apiVersion, kind, name, uid }] },
      spec: { ...schedule, resource: { apiVersion, kind, namespace, name } },
    }
    return semanticallyEqual(before, binding) ? binding : this.#save(key, this.#bindings, binding)
  }

  /** Writes one member's Work. If it cannot be rendered or is rejected, that member keeps its previous version. */
  async #dispatch(
    { key, template, resource, policy }: Selected,
    cluster: MemberCluster,
    replicas: number | undefined,
  ): Promise<MemberStatus> {
    const { name } = cluster.metadata
    const metadata = { namespace: executionSpaceOf(name), name: workNameOf(template), finalizers: [workFinalizer] }
    const before = this.#works.cache.get(keyOf({ metadata }))
    if (before?.metadata.deletionTimestamp) return statusOf(name, undefined)
    const overrides = overridesFor(this.#overrides.cache.byIndex('namespace', template.metadata.namespace ?? ''), template)
    try {
      const spec: Work['spec'] = {
        conflictResolution: policy.spec.conflictResolution,
        preserveResourcesOnDeletion: policy.spec.preserveResourcesOnDeletion,
        template: { resource: resource.resource, uid: template.metadata.uid ?? '' },
        workload: { manifests: [render(template, replicas, cluster, overrides)] },
      }
      const work = { apiVersion: 'work.karmada.io/v1alpha1', kind: 'Work', metadata, ...before, spec }
      return statusOf(name, before && equalJson(before.spec, spec) ? before : await this.#save(key, this.#works, work))
    } catch (error) {
      if (error instanceof CodedError || (error instanceof ApiError && error.status.code === 409)) throw error
      return { ...statusOf(name, before), applied: false, appliedMessage: messageOf(error), health: 'Unknown' }
    }
  }

  async #report(
    { key, template, resource }: Subject,
    binding: ResourceBinding,
    reason: keyof typeof outcomes,
    members = this.#liveWorks(key).map((work) => statusOf(memberOf(work), work)),
  ): Promise<void> {
    const { client, events } = this.#kit
    const now = formatTime(this.#kit.now())
    const isScheduled = reason === 'Success'
    const aggregatedStatus = members.toSorted((a, b) => (a.clusterName < b.clusterName ? -1 : 1))
    const message = aggregatedStatus.flatMap((one) => (one.appliedMessage ? `${one.clusterName}: ${one.appliedMessage}` : [])).join('; ')
    const applied =
      isScheduled && members.every((one) => one.applied)
        ? { status: 'True', reason: 'FullyAppliedSuccess' }
        : { status: 'False', reason: 'FullyAppliedFailed' }
    const old = binding.status?.conditions
    const scheduled = setCondition(
      old,
      { type: 'Scheduled', status: isScheduled ? 'True' : 'False', reason, message: outcomes[reason] },
      now,
    )
    const conditions = setCondition(scheduled, { type: 'FullyApplied', ...applied, message }, now)
    await writeStatus(client, resourceBindings, binding, { conditions, aggregatedStatus })
    if (!isScheduled && scheduled !== old) events.event(template, 'Warning', reason, outcomes[reason])
    if (message && conditions !== scheduled) events.event(template, 'Warning', 'SyncFailed', message)
    const status = aggregateStatus(template, aggregatedStatus, isScheduled, now)
    if (status) await writeStatus(client, resource, template, status)
  }

  #liveWorks(key: string): Work[] {
    return this.#works.cache.byIndex('binding', key).filter(({ metadata }) => !metadata.deletionTimestamp)
  }

  async #save<T extends ApiObject>(key: string, informer: Informer<T>, object: T): Promise<T> {
    const { client, writes } = this.#kit
    const saved = await (object.metadata.uid ? client.update(informer.resource, object) : client.create(informer.resource, object))
    writes.wrote(key, informer, saved)
    return saved
  }

  async #delete(key: string, work: Work): Promise<void> {
    const { name, namespace = '', uid = '' } = work.metadata
    await this.#kit.client.delete(works, name, { namespace, preconditions: { uid } }).catch(ignoreNotFound)
    this.#kit.writes.deleted(key, this.#works, work)
  }
}

function statusOf(clusterName: string, work: Work | undefined): MemberStatus {
  const condition = findCondition(work?.status?.conditions, 'Applied')
  const current = condition?.observedGeneration === work?.metadata.generation ? condition : undefined
  const { status, health = 'Unknown' } = work?.status?.manifestStatuses?.[0] ?? {}
  if (current?.status === 'True') return { clusterName, applied: true, health, status }
  return { clusterName, applied: false, appliedMessage: current?.message, health: 'Unknown', status }
}
