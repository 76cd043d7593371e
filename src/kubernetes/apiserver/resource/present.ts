/** Converts watch cache items to the version that the client requested. */
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { Served } from '../pipeline/request.js'
import type { StoredItem } from '../watch-cache/stored-item.js'
import { fromStorage, isStorageVersion } from './conversion.js'

/** Each item is converted at most once per version. For webhook conversion, call Converter.prepare() first. */
export function present(kind: Kind, item: StoredItem): Served {
  if (kind.versions?.webhook) return item.viewIn(apiVersionOf(kind))
  return isStorageVersion(kind) ? item : item.view(apiVersionOf(kind), (object) => fromStorage(kind, object), kind.schema)
}

/** The result is shared and must not be mutated. */
export function presentObject(kind: Kind, item: StoredItem): KubeObject {
  return present(kind, item).object
}
