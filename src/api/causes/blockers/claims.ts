/** Why a PersistentVolumeClaim is not bound. */
import type { PersistentVolumeClaim, Pod } from '../../types/core-v1.js'
import type { StorageClass } from '../../types/storage-v1.js'
import { claimNames } from '../../volumes/claim-users.js'
import { classOfClaim, selectedNodeAnnotation } from '../../volumes/matching.js'
import { core, followAll, followName, isOverdue, lastEvent, missing, type Rule, withDetail } from './inquiry.js'

export const claimRule: Rule<PersistentVolumeClaim> = async (inquiry, claim, object) => {
  const { metadata, spec, status } = claim
  if (status?.phase === 'Bound') return []
  const event = await lastEvent(inquiry, claim, /Provisioning|^FailedBinding$|^VolumeMismatch$|^Claim(Lost|Misbound)$/)
  const hasFailed = event?.type === 'Warning' || event?.reason === 'FailedBinding'
  const stuck = hasFailed || isOverdue(inquiry, event?.metadata.creationTimestamp)
  const unbound = { object, reason: 'Unbound', message: withDetail('is not bound', event?.message), stuck }
  if (spec?.volumeName)
    return [{ ...unbound, blockers: await followName(inquiry, { ...core('PersistentVolume'), namespace: '', name: spec.volumeName }) }]
  const className = { group: 'storage.k8s.io', kind: 'StorageClass', namespace: '', name: classOfClaim(claim) }
  const found = className.name ? await inquiry.get<StorageClass>(className) : undefined
  // A claim can bind to an existing volume of a class that has no object.
  if (found === 'absent' && hasFailed) return [{ ...unbound, blockers: [missing(className)] }]
  if (typeof found !== 'object' || found.volumeBindingMode !== 'WaitForFirstConsumer' || metadata.annotations?.[selectedNodeAnnotation])
    return [unbound]
  const users = (await inquiry.list<Pod>(core('Pod'), object.namespace))?.filter((pod) => claimNames(pod).includes(object.name)) ?? []
  const message = 'is not bound until a pod that uses it is scheduled'
  return [{ object, reason: 'WaitForFirstConsumer', message, blockers: await followAll(inquiry, core('Pod'), users) }]
}
