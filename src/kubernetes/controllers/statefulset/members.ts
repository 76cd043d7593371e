/** Applies the plan from reconcile.ts: creates, repairs and deletes pods and their claims, and records events. */

import { rethrowInvariant } from '../../../base/assert.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import type { ControllerRevision, StatefulSet } from '../../api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { because } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, persistentVolumeClaims, pods as podsResource } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import type { ControllerKit } from '../framework/controller.js'
import { createDependent, deleteDependent, slowStart } from '../framework/dependents.js'
import type { SelectedPods } from '../framework/selected-pods.js'
import { claimFor, claimsFor, identityPatch } from './identity.js'
import type { Step } from './plan.js'
import { hasOtherController, ownersToSet } from './retention.js'

export interface Caches {
  readonly sets: Informer<StatefulSet>
  readonly pods: SelectedPods<StatefulSet>
  readonly revisions: Informer<ControllerRevision>
  readonly claims: Informer<PersistentVolumeClaim>
}

type Verb = 'Create' | 'Update' | 'Delete'

/** Applies one stage of a plan, and returns the first error. */
export function applyStage(kit: ControllerKit, caches: Caches, set: StatefulSet, stage: readonly Step[]): Promise<{ error?: unknown }> {
  const key = keyOf(set)
  return slowStart(stage.length, async (at) => {
    const step = stage[at]
    switch (step?.type) {
      case 'create':
        return create(kit, caches, set, step.pod, step.ordinal)
      case 'delete':
        return withEvent(kit, set, 'Delete', step.pod, async () => void (await deleteDependent(kit, key, caches.pods, step.pod)))
      case 'claims':
        await createClaims(kit, caches, set, step.pod, step.ordinal)
        return setOwners(kit, caches, set, step.pod, step.ordinal)
      case 'repair':
        return withEvent(kit, set, 'Update', step.pod, async () => {
          await createClaims(kit, caches, set, step.pod, step.ordinal)
          await setOwners(kit, caches, set, step.pod, step.ordinal)
          const patch = identityPatch(set, step.pod, step.ordinal)
          const { name, namespace = '' } = step.pod.metadata
          if (patch) kit.writes.wrote(key, caches.pods, await kit.client.patch(podsResource, name, 'strategic', patch, { namespace }))
        })
      case 'release':
        return setOwners(kit, caches, set, step.pod, step.ordinal)
    }
  })
}

async function create(kit: ControllerKit, caches: Caches, set: StatefulSet, pod: Pod, ordinal: number): Promise<void> {
  await withEvent(kit, set, 'Create', pod, async () => {
    await createClaims(kit, caches, set, pod, ordinal)
    const created = await createDependent(because(kit, `ordinal ${ordinal} had no pod`), keyOf(set), caches.pods, pod).catch(
      async (error: unknown) => {
        rethrowInvariant(error)
        // The retention policy also applies to the claims of a pod that was refused.
        if (!isAlreadyExists(error)) await setOwners(kit, caches, set, pod, ordinal)
        throw error
      },
    )
    await setOwners(kit, caches, set, created, ordinal)
  })
}

/**
 * Runs an operation on a pod and records an event with the outcome. AlreadyExists records none: that pod has another owner or is
 * terminating.
 */
async function withEvent(kit: ControllerKit, set: StatefulSet, verb: Verb, pod: Pod, run: () => Promise<void>): Promise<void> {
  const subject = `${spelled(kit, verb)} Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`
  try {
    await run()
  } catch (error) {
    if (!isAlreadyExists(error)) kit.events.event(set, 'Warning', `Failed${verb}`, `${subject} failed error: ${messageOf(error)}`)
    throw error
  }
  kit.events.event(set, 'Normal', `Successful${verb}`, `${subject} successful`)
}

/** Upstream's messages begin with a capital letter since 1.35. */
const spelled = ({ settings }: ControllerKit, verb: Verb): string => (minorOf(settings.kubernetesVersion) < 35 ? verb.toLowerCase() : verb)

/** Creates the pod's missing claims. Throws one error that lists every claim that is terminating or could not be created. */
async function createClaims(kit: ControllerKit, { claims }: Caches, set: StatefulSet, pod: Pod, ordinal: number): Promise<void> {
  const failures: string[] = []
  for (const slot of claimsFor(set, ordinal)) {
    const claim = claimFor(set, slot)
    const { name } = claim.metadata
    const existing = claims.cache.get(keyOf(claim))
    if (existing?.metadata.deletionTimestamp) failures.push(`pvc ${name} is being deleted`)
    if (existing) continue
    const subject = `Claim ${name} Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`
    try {
      await createDependent(because(kit, `ordinal ${ordinal} had no claim`), keyOf(set), claims, claim)
      kit.events.event(set, 'Normal', 'SuccessfulCreate', `${spelled(kit, 'Create')} ${subject} success`)
    } catch (error) {
      rethrowInvariant(error)
      failures.push(`failed to create PVC ${name}: ${messageOf(error)}`)
      if (!isAlreadyExists(error))
        kit.events.event(
          set,
          'Warning',
          'FailedCreate',
          `${spelled(kit, 'Create')} Claim ${name} for Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name} failed error: ${messageOf(error)}`,
        )
    }
  }
  if (failures.length > 0) throw new CodedError('ClaimsMissing', failures.length === 1 ? `${failures[0]}` : `[${failures.join(', ')}]`)
}

/** Updates the owner references of the pod's claims to match the retention policy. */
async function setOwners(kit: ControllerKit, { claims }: Caches, set: StatefulSet, pod: Pod, ordinal: number): Promise<void> {
  for (const { claimName } of claimsFor(set, ordinal)) {
    const existing = claims.cache.get(`${set.metadata.namespace}/${claimName}`)
    const ownerReferences = existing && ownersToSet(existing, set, pod)
    if (!existing || !ownerReferences) continue
    const { name } = existing.metadata
    if (hasOtherController(existing, set, pod))
      kit.events.event(
        set,
        'Warning',
        'ConflictingController',
        `PersistentVolumeClaim ${name} has a conflicting OwnerReference that acts as a manging controller, the retention policy is ignored for this claim`,
      )
    const updated = await kit.client.update(persistentVolumeClaims, { ...existing, metadata: { ...existing.metadata, ownerReferences } })
    kit.writes.wrote(keyOf(set), claims, updated)
  }
}
