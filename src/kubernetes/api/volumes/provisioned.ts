/** Recognizes the volumes of the built-in provisioner. */
import type { PersistentVolume } from '../types/core-v1.js'

export const hostPathProvisioner = 'kubernetes.io/host-path'
/** The provisioner of kind and k3s. */
export const localPathProvisioner = 'rancher.io/local-path'
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by'
/** Names the provisioner that the volume's StorageClass asked for, if the built-in provisioner created the volume in its place. */
export const provisionedForAnnotation = 'troupe.dev/provisioned-for'

/** The path that the provisioner gave the volume, or undefined for any other volume. Its last part is the volume's name. */
export function provisionedPath({ metadata, spec }: PersistentVolume): string | undefined {
  const path = (spec?.hostPath ?? spec?.local)?.path
  return metadata.annotations?.[provisionedByAnnotation] === hostPathProvisioner && path?.endsWith(`/${metadata.name}`) ? path : undefined
}
