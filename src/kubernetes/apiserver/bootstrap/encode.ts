/** Encodes bootstrap objects for the store. Most are the same in every cluster, so the build encodes those in advance (templates.ts). */
import { decodeObject } from '../../api/codec/body.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { Kind } from '../../api/kind.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { formatTime } from '../../api/meta/time.js'
import type { Registry } from '../../api/registry.js'
import type { BootstrapObject } from '../resource/options.js'
import { trackWrite } from '../resource/tracking.js'
import { storedText } from '../resource/wire-form.js'

/** What differs between two creations of one object. */
interface Stamp {
  readonly uid: string
  readonly now: number
}

export const placeholders: Stamp = { uid: '<uid>', now: 1_000 }
const placeholderTime = formatTime(placeholders.now)

export function kindOf(registry: Registry, { apiVersion, kind }: BootstrapObject): Kind | undefined {
  return registry.findKind({ group: '', version: '', ...parseApiVersion(apiVersion), kind })
}

export function decodeAndDefault(registry: Registry, kind: Kind, given: BootstrapObject): KubeObject {
  const object = omitEmpty(decodeObject(given, { gvk: kind, schema: kind.schema }, registry, 'Ignore').object, kind.schema)
  kind.strategy.applyDefaults?.(object)
  return object
}

export function encodeNew(registry: Registry, kind: Kind, decoded: KubeObject, { uid, now }: Stamp): string {
  const object = trackWrite({ registry, kind, subresource: '', manager: 'kube-apiserver', now }, decoded, undefined)
  object.metadata.creationTimestamp = formatTime(now)
  object.metadata.uid = uid
  if (kind.strategy.hasGeneration) object.metadata.generation = 1
  return storedText(object, kind.schema)
}

/** `template` is the result of encodeNew() for the placeholders. */
export function fillTemplate(template: string, { uid, now }: Stamp): string {
  return template.replace(placeholders.uid, uid).replaceAll(placeholderTime, formatTime(now))
}
