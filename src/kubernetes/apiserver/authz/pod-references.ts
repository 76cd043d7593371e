/** Lists the objects that a Pod references in its namespace (pkg/api/pod VisitPodSecretNames, VisitPodConfigmapNames). */
import type { KubeObject } from '../../api/meta/object.js'
import type { Container, Pod, Volume } from '../../api/types/core-v1.js'

export type ReferencedResource = 'secrets' | 'configmaps' | 'persistentvolumeclaims' | 'serviceaccounts' | 'resourceclaims'

/** Called once per reference, so an object may be visited several times. */
type Visit = (kind: ReferencedResource, name: string | undefined) => void

const mirrorAnnotation = 'kubernetes.io/config.mirror'

/** Maps each of the Pod's references with `make`. A mirror Pod has none. */
export function referencesOf<T>({ metadata, spec, status }: Pod & KubeObject, make: (kind: ReferencedResource, name: string) => T): T[] {
  const found: T[] = []
  if (!spec || metadata.annotations?.[mirrorAnnotation] !== undefined) return found
  const visit: Visit = (kind, name) => {
    if (name) found.push(make(kind, name))
  }
  visit('serviceaccounts', spec.serviceAccountName)
  for (const { name } of spec.imagePullSecrets ?? []) visit('secrets', name)
  for (const list of [spec.initContainers, spec.containers, spec.ephemeralContainers])
    for (const container of list ?? []) visitEnvironment(container, visit)
  for (const volume of spec.volumes ?? []) visitVolume(volume, metadata.name ?? '', visit)
  const generated = new Map(status?.resourceClaimStatuses?.map(({ name, resourceClaimName }) => [name, resourceClaimName]))
  for (const { name, resourceClaimName } of spec.resourceClaims ?? []) visit('resourceclaims', resourceClaimName ?? generated.get(name))
  visit('resourceclaims', status?.extendedResourceClaimStatus?.resourceClaimName)
  return found
}

function visitEnvironment({ env, envFrom }: Pick<Container, 'env' | 'envFrom'>, visit: Visit): void {
  for (const { secretRef, configMapRef } of envFrom ?? []) {
    visit('secrets', secretRef?.name)
    visit('configmaps', configMapRef?.name)
  }
  for (const { valueFrom } of env ?? []) {
    visit('secrets', valueFrom?.secretKeyRef?.name)
    visit('configmaps', valueFrom?.configMapKeyRef?.name)
  }
}

function visitVolume(volume: Volume, pod: string, visit: Visit): void {
  visit('persistentvolumeclaims', volume.persistentVolumeClaim?.claimName ?? (volume.ephemeral ? `${pod}-${volume.name}` : undefined))
  visit('configmaps', volume.configMap?.name)
  for (const { secret, configMap } of volume.projected?.sources ?? []) {
    visit('secrets', secret?.name)
    visit('configmaps', configMap?.name)
  }
  visit('secrets', volume.secret?.secretName)
  visit('secrets', volume.azureFile?.secretName)
  visit('secrets', volume.cephfs?.secretRef?.name)
  visit('secrets', volume.cinder?.secretRef?.name)
  visit('secrets', volume.flexVolume?.secretRef?.name)
  visit('secrets', volume.rbd?.secretRef?.name)
  visit('secrets', volume.scaleIO?.secretRef?.name)
  visit('secrets', volume.iscsi?.secretRef?.name)
  visit('secrets', volume.storageos?.secretRef?.name)
  visit('secrets', volume.csi?.nodePublishSecretRef?.name)
}
