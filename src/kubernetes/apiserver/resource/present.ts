/** Converts watch cache items to the version that the client requested. */
import { convertCustom } from '../../api/custom/versions.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { Served } from '../pipeline/request.js'
import type { StoredItem } from '../watch-cache/stored-item.js'
import { fromStorage, isStorageVersion } from './conversion.js'

/** Each item is converted at most once per version. For webhook conversion, call Converter.prepare() first. */
export function present(kind: Kind, item: StoredItem): Served {
  const { versions } = kind
  if (versions?.webhook) return item.viewIn(apiVersionOf(kind))
  // An item is decoded to the CRD's latest storage version, which may have changed since the request or the watch began.
  if (versions && versions.schemas.size > 1)
    return item.view(apiVersionOf(kind), (object) => convertCustom(object, apiVersionOf(kind), versions), kind.schema)
  return isStorageVersion(kind) ? item : item.view(apiVersionOf(kind), (object) => fromStorage(kind, object), kind.schema)
}

/** The result is shared and must not be mutated. */
export function presentObject(kind: Kind, item: StoredItem): KubeObject {
  return present(kind, item).object
}
