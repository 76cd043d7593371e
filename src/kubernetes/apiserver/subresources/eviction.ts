/**
 * pods/eviction: deletes a Pod if its PodDisruptionBudget allows it (registry/core/pod/storage/eviction.go). The budget is decremented with
 * a compare-and-swap before the Pod is deleted. Pods that are not running bypass the budget.
 */

import { assert } from '../../../base/assert.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { cloneJson } from '../../../base/records.js'
import { findCondition, setCondition } from '../../api/meta/conditions.js'
import { labelSelectorQuery, matchesLabels } from '../../api/meta/labels.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, badRequest, conflict, forbidden, objectWasModified, type Status, tooManyRequests } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import { canEvictUnhealthy, ignoresBudgets } from '../../api/scheduling/eviction.js'
import type { Pod, PodCondition } from '../../api/types/core-v1.js'
import type { Eviction, PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { readBody } from '../resource/body.js'
import { checkPreconditions, deleteObject } from '../resource/delete.js'
import { type DeleteOptions, unsafeOption, validateDeleteOptions } from '../resource/delete-options.js'
import { withOwnStatus } from '../resource/internal-writes.js'
import { keyOf } from '../resource/keys.js'
import { present } from '../resource/present.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'
import { updateObject } from '../resource/update.js'
import { parseWriteOptions } from '../resource/write-options.js'
import { admitSubresource, schemaOf } from './common.js'

const gvk = { group: 'policy', version: 'v1', kind: 'Eviction' }
/** Clients older than 1.22 send policy/v1beta1. */
const equalVersions = ['v1beta1']
const budgets = { group: 'policy', resource: 'poddisruptionbudgets' }
/** The limit on a budget's status.disruptedPods, which lists evicted Pods until they are gone. */
const disruptedPodsMax = 2000
/** How often an eviction is decided, if its Pod keeps changing (EvictionsRetry). */
const attemptsMax = 20

export async function eviction(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const options = parseWriteOptions('CreateOptions', call)
  const object = readBody<Eviction>(call, { gvk, schema: schemaOf(scope, gvk), equalVersions }, scope.registry, options.fieldValidation)
  const { metadata, deleteOptions } = object
  if (metadata.name !== target.name) throw badRequest('name in URL does not match name in Eviction object')
  if (deleteOptions?.[unsafeOption])
    throw invalidObject(gvk, target.name, [
      invalid(field(`deleteOptions.${unsafeOption}`), true, 'can not be set for pod eviction, try after removing the option'),
    ])
  const given = validateDeleteOptions((deleteOptions ?? {}) as Parameters<typeof validateDeleteOptions>[0], scope.registry.gates)
  const dryRun = options.dryRun || given.dryRun
  metadata.namespace = target.namespace
  await admitSubresource(scope, { call, target, object, dryRun })
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    try {
      await evict(scope, call, target, { ...given, dryRun })
      const status: Status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 }
      return { type: 'status', status }
    } catch (error) {
      if (!(error instanceof OutdatedDecision)) throw error
    }
  }
  throw conflict(resourceOf(target.kind), target.name, objectWasModified)
}

/** The Pod has been replaced since it was read, or has become one that its budget protects. */
class OutdatedDecision extends Error {}

/** Reads the Pod, charges its budget, marks it and deletes it. Throws OutdatedDecision or ApiError. */
async function evict(scope: RequestScope, call: ApiCall, target: ResourceTarget, options: DeleteOptions): Promise<void> {
  const { dryRun, preconditions } = options
  const pod = present(target.kind, await scope.reader.get(target, new URLSearchParams(), call)).object as Pod & KubeObject
  const budget = budgetToCharge(scope, pod)
  if (budget) await charge(scope, call, { budget, pod: target.name, dryRun })
  const check = (latest: KubeObject): void => {
    if (latest.metadata.uid !== pod.metadata.uid || (!budget && budgetToCharge(scope, latest as Pod & KubeObject)))
      throw new OutdatedDecision()
  }
  const checkAll = (latest: KubeObject): void => {
    checkPreconditions(target, options, latest)
    check(latest)
  }
  const markedVersion = dryRun ? undefined : await markDisrupted(scope, call, target, checkAll)
  const resourceVersion = preconditions.resourceVersion && (markedVersion ?? preconditions.resourceVersion)
  assert(!dryRun || markedVersion === undefined, 'a dry run marks no pod')
  await deleteObject(
    scope,
    call,
    { ...target, verb: 'delete' },
    { ...options, check, preconditions: { ...preconditions, resourceVersion } },
  )
}

/** Returns the budget that must allow the Pod's eviction, if any. */
function budgetToCharge(scope: RequestScope, pod: Pod & KubeObject): PodDisruptionBudget | undefined {
  const budget = ignoresBudgets(pod) ? undefined : budgetOf(scope, pod)
  return budget && !canEvictUnhealthy(budget, pod) ? budget : undefined
}

/** Returns the budget that selects the Pod, if any. Throws 500 if there is more than one. */
function budgetOf(scope: RequestScope, { metadata }: Pod & KubeObject): PodDisruptionBudget | undefined {
  const found = scope.lookup
    .list<PodDisruptionBudget>(budgets, metadata.namespace ?? '')
    .filter(({ spec }) => matchesLabels(labelSelectorQuery(spec?.selector), metadata.labels))
  if (found.length > 1)
    throw new ApiError(500, '', 'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.')
  return found[0]
}

interface Charge {
  readonly budget: PodDisruptionBudget
  readonly pod: string
  readonly dryRun: boolean
}

/** Decrements the budget's disruptionsAllowed (checkAndDecrement). Throws 429 or 403. */
async function charge(scope: RequestScope, call: ApiCall, { budget, pod, dryRun }: Charge): Promise<void> {
  const kind = scope.registry.findKind({ group: 'policy', version: 'v1', kind: 'PodDisruptionBudget' })
  const { name = '', namespace = '' } = budget.metadata ?? {}
  if (!kind) return
  await updateObject(scope, {
    call,
    target: {
      type: 'resource',
      verb: 'update',
      kind,
      namespace,
      name,
      rest: '',
      subresource: { name: 'status', kind: kind.kind, verbs: [] },
    },
    dryRun,
    creates: false,
    isInternal: true,
    rules: { prepare: () => {}, validate: () => [], createsWhenAbsent: false, unconditional: true },
    make: (old) => withOwnStatus(scope, kind, old as KubeObject, chargedStatus(scope, old as KubeObject, pod)),
  })
}

function chargedStatus({ context, registry }: RequestScope, old: KubeObject, pod: string): PodDisruptionBudgetStatus {
  const { name } = old.metadata
  const { status = {}, metadata } = old as PodDisruptionBudget
  const disruptedPods = status.disruptedPods ?? {}
  const unusable = (why: string, cause = why): ApiError => {
    const causes = [
      { reason: 'DisruptionBudget', message: `The disruption budget ${name} does not allow evicting pods currently: ${cause}` },
    ]
    // Upstream's error uses the singular here.
    return forbidden(
      { ...budgets, resource: 'poddisruptionbudget' },
      name,
      why,
      minorOf(registry.kubernetesVersion) < 37 ? undefined : causes,
    )
  }
  if ((status.observedGeneration ?? 0) < (metadata.generation ?? 0)) throw budgetIsBehind(name)
  if ((status.disruptionsAllowed ?? 0) < 0) throw unusable('pdb disruptions allowed is negative')
  if (Object.keys(disruptedPods).length > disruptedPodsMax)
    throw unusable(
      'DisruptedPods map too big - too many evictions not confirmed by PDB controller',
      'too many pending evictions not confirmed by PDB controller',
    )
  if (!status.disruptionsAllowed) {
    const message = `The disruption budget ${name} ${refusalOf(status, minorOf(registry.kubernetesVersion))}`
    throw new ApiError(429, 'TooManyRequests', "Cannot evict pod as it would violate the pod's disruption budget.", {
      causes: [{ reason: 'DisruptionBudget', message }],
    })
  }
  const now = formatTime(context.clock.now())
  const charged = { ...status, disruptionsAllowed: status.disruptionsAllowed - 1, disruptedPods: { ...disruptedPods, [pod]: now } }
  assert(charged.disruptionsAllowed >= 0, 'an eviction never overdraws its budget')
  if (charged.disruptionsAllowed > 0) return charged
  const { observedGeneration } = status
  const exhausted = { type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods', message: '', observedGeneration }
  return { ...charged, conditions: [...setCondition(status.conditions, exhausted, now)] }
}

/** Why a budget allows no disruption. Since 1.35 it can quote the budget's condition. */
function refusalOf({ conditions, desiredHealthy = 0, currentHealthy = 0 }: PodDisruptionBudgetStatus, minor: number): string {
  const { status, reason, message } = findCondition(conditions, 'DisruptionAllowed') ?? {}
  const isExplained = minor >= 35 && status === 'False' && Boolean(message)
  const refusal = 'does not allow evicting pods currently'
  if (isExplained && reason === 'SyncFailed') return `${refusal} because it failed sync: ${message}`
  if (minor < 35 || currentHealthy <= desiredHealthy) return `needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`
  return isExplained ? `${refusal} (${reason}): ${message}` : refusal
}

function budgetIsBehind(name: string): ApiError {
  return tooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 10, [
    { reason: 'DisruptionBudget', message: `The disruption budget ${name} is still being processed by the server.` },
  ])
}

/** Sets the Pod's DisruptionTarget condition, unless `check` throws, and returns its new resourceVersion. */
async function markDisrupted(
  scope: RequestScope,
  call: ApiCall,
  target: ResourceTarget,
  check: (latest: Pod & KubeObject) => void,
): Promise<string | undefined> {
  if (!scope.watchCache.resource(target.kind).get(keyOf(target.kind, target.namespace, target.name))) return undefined
  const now = formatTime(scope.context.clock.now())
  const { served } = await updateObject(scope, {
    call,
    target: { ...target, subresource: { name: 'status', kind: 'Pod', verbs: [] } },
    dryRun: false,
    creates: false,
    isInternal: true,
    rules: { prepare: () => {}, validate: () => [], createsWhenAbsent: false, unconditional: true },
    make: (old) => {
      const pod = cloneJson(old) as KubeObject & Pod
      check(pod)
      const disruption: PodCondition = {
        type: 'DisruptionTarget',
        status: 'True',
        reason: 'EvictionByEvictionAPI',
        message: 'Eviction API: evicting',
      }
      pod.status = { ...pod.status, conditions: setCondition(pod.status?.conditions, disruption, now) as PodCondition[] }
      return pod
    },
  })
  return served.object.metadata.resourceVersion
}
