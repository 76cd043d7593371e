/** The ids of findings. Users keep them in files of accepted findings, so their form must not change. */
import type { ManifestObject, ManifestRule } from './types.js'

export const findingId = ({ rule, object }: { readonly rule: ManifestRule; readonly object: ManifestObject }): string =>
  [rule, object.namespace || '-', object.kind.toLowerCase(), object.name].join('/')

export const isFindingId = (text: string): boolean => /^[a-z-]+\/[^/]+\/[^/]+\/./.test(text)
