/** Warnings for deprecated volume types in Pods and PersistentVolumes. */
import type { FieldPath } from '../../validation/field-path.js'

const deprecations = {
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
} as const

/** Returns a warning for each of `kinds` that `source` uses, in the order of `kinds`. */
export const deprecatedVolumeWarnings = <K extends keyof typeof deprecations>(
  source: { readonly [name in K]?: unknown },
  kinds: readonly K[],
  path: FieldPath,
): string[] =>
  kinds
    .filter((name) => source[name] !== undefined)
    // Upstream's warning capitalizes this field name differently.
    .map((name) => `${path.child(name === 'storageos' ? 'storageOS' : name)}: ${deprecations[name]}`)
