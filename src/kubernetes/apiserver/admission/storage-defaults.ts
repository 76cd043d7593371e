/**
 * Three storage plugins. DefaultStorageClass assigns the default class to a claim. StorageObjectInUseProtection adds the finalizers that
 * protect objects in use. PersistentVolumeClaimResize allows expansion only if the class supports it.
 */
import { isGateOn } from '../../api/gates/history.js'
import type { KubeObject } from '../../api/meta/object.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { PersistentVolumeClaim } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const classes = { group: 'storage.k8s.io', resource: 'storageclasses' }
const betaClassAnnotation = 'volume.beta.kubernetes.io/storage-class'
const defaultAnnotations = ['storageclass.kubernetes.io/is-default-class', 'storageclass.beta.kubernetes.io/is-default-class']

export const defaultStorageClass: AdmissionPlugin = {
  name: 'DefaultStorageClass',
  resources: ['persistentvolumeclaims'],
  admit(attributes, context) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'persistentvolumeclaims')) return
    const { metadata, spec } = attributes.object as PersistentVolumeClaim & KubeObject
    if (!spec || spec.storageClassName !== undefined || metadata.annotations?.[betaClassAnnotation] !== undefined) return
    const found = defaultClass(context)
    if (found) spec.storageClassName = found.metadata.name
  },
}

/** If several classes are marked as default, the newest wins, and then the first by name. */
function defaultClass(context: AdmissionContext): KubeObject | undefined {
  const isDefault = ({ metadata }: KubeObject): boolean => defaultAnnotations.some((name) => metadata.annotations?.[name] === 'true')
  const newestFirst = (a: KubeObject, b: KubeObject): number => {
    const x = a.metadata.creationTimestamp ?? ''
    const y = b.metadata.creationTimestamp ?? ''
    return x === y ? (a.metadata.name < b.metadata.name ? -1 : 1) : x > y ? -1 : 1
  }
  return context.lookup.list(classes).filter(isDefault).sort(newestFirst)[0]
}

const protection: Readonly<Record<string, string>> = {
  '/persistentvolumeclaims': 'kubernetes.io/pvc-protection',
  '/persistentvolumes': 'kubernetes.io/pv-protection',
  'storage.k8s.io/volumeattributesclasses': 'kubernetes.io/vac-protection',
}

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  resources: ['persistentvolumeclaims', 'persistentvolumes', 'volumeattributesclasses'],
  admit({ operation, kind, subresource, object }, { gates }) {
    if (kind.plural === 'volumeattributesclasses' && !isGateOn('VolumeAttributesClass', gates)) return
    const finalizer = protection[`${kind.group}/${kind.plural}`]
    if (operation !== 'CREATE' || subresource !== '' || !finalizer || !object) return
    if (!object.metadata.finalizers?.includes(finalizer)) object.metadata.finalizers = [...(object.metadata.finalizers ?? []), finalizer]
  },
}

export const persistentVolumeClaimResize: AdmissionPlugin = {
  name: 'PersistentVolumeClaimResize',
  resources: ['persistentvolumeclaims'],
  validate(attributes, context) {
    if (attributes.operation !== 'UPDATE' || !isAbout(attributes, '', 'persistentvolumeclaims')) return
    const [now, old] = [attributes.object, attributes.old].map((claim) => (claim as PersistentVolumeClaim | undefined)?.spec)
    const [size, before] = [now, old].map((spec) => spec?.resources?.requests?.storage)
    if (size === undefined || before === undefined || Quantity.parse(size).cmp(Quantity.parse(before)) <= 0) return
    const phase = (attributes.old as PersistentVolumeClaim | undefined)?.status?.phase
    if (phase !== 'Bound') throw forbiddenBy(attributes, 'Only bound persistent volume claims can be expanded')
    const found = context.lookup.get<KubeObject & StorageClass>(classes, '', old?.storageClassName ?? '')
    if (!found?.allowVolumeExpansion)
      throw forbiddenBy(
        attributes,
        'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
      )
  },
}
