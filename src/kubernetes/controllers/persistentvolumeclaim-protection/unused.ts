/** The Unused condition of a PersistentVolumeClaim, whose lastTransitionTime shows since when no pod has needed the claim. */

import { conditionIs, setCondition } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { isOwnClaim } from '../../api/volumes/claim-users.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, persistentVolumeClaims } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'

const used = { type: 'Unused', status: 'False', reason: 'PodUsingPVC', message: 'A pod is currently referencing this PVC' } as const
const unused = { type: 'Unused', status: 'True', reason: 'NoPodsUsingPVC', message: 'No pods are currently referencing this PVC' } as const

/** `pods` are those whose volumes lead to the claim's name. A claim gets the condition once it is bound. */
export async function recordUse(
  kit: ControllerKit,
  claims: Informer<PersistentVolumeClaim>,
  claim: PersistentVolumeClaim,
  pods: readonly Pod[],
): Promise<void> {
  const condition = pods.some((pod) => needs(pod, claim)) ? used : unused
  const { status } = claim
  if (status?.phase !== 'Bound' || conditionIs(status.conditions, condition.type, condition.status)) return
  const conditions = [...setCondition(status.conditions, condition, formatTime(kit.now()))]
  kit.writes.wrote(
    keyOf(claim),
    claims,
    await kit.client.updateStatus(persistentVolumeClaims, { ...claim, status: { ...status, conditions } }),
  )
}

/** An unscheduled pod counts, and one that has ended does not. */
function needs(pod: Pod, claim: PersistentVolumeClaim): boolean {
  if (isPodTerminal(pod)) return false
  const isNamed = pod.spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim.metadata.name)
  return isNamed || isOwnClaim(pod, claim)
}
