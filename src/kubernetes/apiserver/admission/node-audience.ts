/** Restricts the token audiences that a node can request to those in the Pod's volumes and those that RBAC grants it (KEP-4935). */
import type { KubeObject } from '../../api/meta/object.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../api/types/core-v1.js'
import type { CSIDriver } from '../../api/types/storage-v1.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes } from './attributes.js'
import type { AdmissionContext } from './plugin.js'

/** Returns the reason for rejection, or undefined if the audience is allowed. */
export function refusedAudience(
  { user, namespace, name }: Attributes,
  audiences: readonly string[],
  pod: Pod & KubeObject,
  { lookup, authorize }: AdmissionContext,
): string | undefined {
  if (audiences.length > 1) return 'node may only request 0 or 1 audiences'
  const [audience = ''] = audiences
  if ((pod.spec?.volumes ?? []).some((volume) => namesAudience(volume, pod, audience, lookup))) return undefined
  const verb = 'request-serviceaccounts-token-audience'
  if (authorize({ user, verb, group: '', resource: audience, namespace, name })) return undefined
  return `audience ${JSON.stringify(audience)} not found in pod spec volume, ${user.name} is not authorized to request tokens for this audience`
}

function namesAudience(volume: Volume, pod: Pod & KubeObject, audience: string, lookup: Lookup): boolean {
  const isNamed = (source: { serviceAccountToken?: { audience?: string | undefined } | undefined }): boolean =>
    source.serviceAccountToken !== undefined && (source.serviceAccountToken.audience ?? '') === audience
  if (volume.projected?.sources?.some(isNamed)) return true
  const claim = volume.persistentVolumeClaim?.claimName ?? (volume.ephemeral ? `${pod.metadata.name}-${volume.name}` : undefined)
  const driver = volume.csi?.driver ?? (claim ? driverOfClaim(lookup, pod.metadata.namespace ?? '', claim) : undefined)
  if (driver === undefined) return false
  const found = lookup.get<CSIDriver & KubeObject>({ group: 'storage.k8s.io', resource: 'csidrivers' }, '', driver)
  return found?.spec?.tokenRequests?.some((request) => (request.audience ?? '') === audience) ?? false
}

function driverOfClaim(lookup: Lookup, namespace: string, name: string): string | undefined {
  const claim = lookup.get<PersistentVolumeClaim & KubeObject>({ group: '', resource: 'persistentvolumeclaims' }, namespace, name)
  const volume = claim?.spec?.volumeName
  const found = volume ? lookup.get({ group: '', resource: 'persistentvolumes' }, '', volume) : undefined
  return (found as (PersistentVolume & KubeObject) | undefined)?.spec?.csi?.driver
}
