/** Has the built-in provisioner serve every claim that the input has no PersistentVolume for. */
import type { KubeObject } from '../../../api/meta/object.js'
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../../api/types/core-v1.js'
import { isRecord } from '../../../base/records.js'
import { provisionerAnnotation } from '../disk-drivers.js'
import { annotationOf, containersIn, isKind, isWorkload, itemsOf, podSpecOf, valueAt } from '../objects.js'
import type { Assumptions } from './assumptions.js'

const provisioner = 'kubernetes.io/host-path'
const defaultAnnotation = 'storageclass.kubernetes.io/is-default-class'

type Claim = Partial<Pick<PersistentVolumeClaim, 'spec'>>

const storageClass = (metadata: KubeObject['metadata']): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata,
  provisioner,
  allowVolumeExpansion: true,
})

/** Yields the classes and claims that `objects` refer to, and changes their own classes and claims. */
export function* neededStorage(objects: readonly KubeObject[], assumed: Assumptions): Generator<KubeObject> {
  const volumes = objects.filter((object) => isKind(object, 'PersistentVolume'))
  const hasVolumes = (name: unknown): boolean => volumes.some((volume) => (valueAt(volume, 'spec', 'storageClassName') ?? '') === name)
  const classes = objects.filter((object) => isKind(object, 'storage.k8s.io/StorageClass'))
  const [claims, mounted] = [objects.flatMap(claimsIn), objects.filter(isWorkload).flatMap(mountedClaimsOf)]
  if (claims.length + mounted.length === 0) return
  assumed.add(
    'A claim without a PersistentVolume in the input gets a volume at once. Any number of nodes can mount a volume of unknown type',
  )
  for (const one of classes) {
    if (one['provisioner'] === 'kubernetes.io/no-provisioner' && hasVolumes(one.metadata.name)) continue
    const annotations = { [provisionerAnnotation]: String(one['provisioner']), ...one.metadata.annotations }
    one.metadata = { ...one.metadata, annotations }
    one['provisioner'] = provisioner
    for (const field of ['mountOptions', 'allowedTopologies']) delete one[field]
  }
  if (!classes.some((one) => annotationOf(one, defaultAnnotation) === 'true'))
    yield storageClass({ name: 'assumed-default', annotations: { [defaultAnnotation]: 'true' } })
  for (const claim of claims) {
    const spec: PersistentVolumeClaimSpec = isRecord(claim.spec) ? claim.spec : {}
    const name = String(valueAt(claim, 'metadata', 'annotations', 'volume.beta.kubernetes.io/storage-class') ?? spec.storageClassName ?? '')
    for (const field of ['dataSource', 'dataSourceRef', 'volumeAttributesClassName'] as const) delete spec[field]
    const volume = volumes.find(({ metadata }) => metadata.name === spec.volumeName)
    // Whether the user's cluster has a default class is unknown.
    if (volume && !name) spec.storageClassName ??= String(valueAt(volume, 'spec', 'storageClassName') ?? '')
    if (volume) continue
    delete spec.volumeName
    if (name) yield storageClass({ name })
    if (hasVolumes(name)) continue
    delete spec.selector
    if (!name) delete spec.storageClassName
  }
  yield* mounted
}

const templatesOf = (workload: KubeObject): Claim[] => itemsOf(valueAt(workload, 'spec', 'volumeClaimTemplates') as Claim[])

function claimsIn(object: KubeObject): Claim[] {
  if (isKind(object, 'PersistentVolumeClaim')) return [object as Claim]
  if (!isWorkload(object)) return []
  return [...templatesOf(object), ...itemsOf(podSpecOf(object).volumes).flatMap(({ ephemeral }) => ephemeral?.volumeClaimTemplate ?? [])]
}

function mountedClaimsOf(workload: KubeObject): KubeObject[] {
  const spec = podSpecOf(workload)
  const devices = containersIn(spec).flatMap(({ volumeDevices }) => itemsOf(volumeDevices).map(({ name }) => name))
  return itemsOf(spec.volumes).flatMap(({ name, persistentVolumeClaim: source }) => {
    if (!source?.claimName || templatesOf(workload).some((one) => valueAt(one, 'metadata', 'name') === name)) return []
    const volumeMode = devices.includes(name) ? 'Block' : 'Filesystem'
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: workload.metadata.namespace, name: source.claimName },
      spec: { accessModes: ['ReadWriteMany'], volumeMode, resources: { requests: { storage: '1Gi' } } },
    }
  })
}
