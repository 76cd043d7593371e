/** Matches a request's resource against the spellings of kubectl and RBAC. */

import { matchesGlob } from '../../../base/glob.js'
import { spellsType } from '../../api/discovery/type-names.js'
import type { Kind } from '../../api/kind.js'
import type { RequestInfo } from '../pipeline/router.js'

/** `text` is a comma-separated list of TYPE, TYPE/SUBRESOURCE or TYPE/NAME. `kind` is undefined for an aggregated API. */
export function namesResource(text: string, info: RequestInfo, kind: Kind | undefined): boolean {
  return text.split(',').some((one) => {
    const [type = '', ...parts] = one.trim().split('/')
    if (!namesType(type.toLowerCase(), info, kind)) return false
    const part = parts.join('/')
    return part === '' || part === info.name || (info.subresource !== '' && matchesGlob(part, info.subresource))
  })
}

/** A glob matches only plurals, so that `s*` does not select a type by its short name. */
function namesType(type: string, { resource, group, version }: RequestInfo, kind: Kind | undefined): boolean {
  if (type.includes('*')) return matchesGlob(type, resource) || (group !== '' && matchesGlob(type, `${resource}.${group}`))
  // A category, such as `all`, selects each of its types.
  const others = kind && { singular: kind.singular, kind: kind.kind, shortNames: [...kind.shortNames, ...kind.categories] }
  return spellsType(type, { group, version, plural: resource, ...others })
}
