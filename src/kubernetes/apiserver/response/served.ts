/** Wraps an object that is not in the watch cache. Its JSON is encoded on first use. */
import { exactJson } from '../../api/codec/exact-json.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Served } from '../pipeline/request.js'

export function served(object: KubeObject): Served {
  let text: string | undefined
  return { object, json: () => (text ??= exactJson(object)) }
}
