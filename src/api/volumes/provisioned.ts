/** Recognizes the volumes of the built-in provisioner. */
import type { PersistentVolume } from '../types/core-v1.js'

export const hostPathProvisioner = 'kubernetes.io/host-path'
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by'

/** The path that the provisioner gave the volume, or undefined for any other volume. Its last part is the volume's name. */
export function provisionedPath({ metadata, spec }: PersistentVolume): string | undefined {
  const path = spec?.hostPath?.path
  return metadata.annotations?.[provisionedByAnnotation] === hostPathProvisioner && path?.endsWith(`/${metadata.name}`) ? path : undefined
}
