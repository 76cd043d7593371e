/** Helpers for admission plugins. */
import { ApiError, forbidden } from '../../api/meta/status.js'
import { quoted } from '../../api/validation/go-text.js'
import { isPathSegmentName } from '../../api/validation/names.js'
import type { Attributes } from './attributes.js'

/** An admission policy has denied the request. */
export class PolicyDenial extends ApiError {
  readonly policy: string
  constructor(policy: string, ...status: ConstructorParameters<typeof ApiError>) {
    super(...status)
    this.policy = policy
  }
}

/** Builds a plugin's 403 (apiserver/pkg/admission/errors.go NewForbidden). An unnamed object is identified by its generateName. */
export function forbiddenBy({ kind, name, object }: Attributes, why: string): ApiError {
  const named = name || object?.metadata?.name || object?.metadata?.generateName || 'Unknown'
  return forbidden({ group: kind.group, resource: kind.plural }, named, why)
}

/** The error of client-go, with which upstream looks up the object that a Pod names. Undefined for a name that it would send. */
export function unsendableName(name: string): string | undefined {
  const problems = isPathSegmentName(name)
  return problems.length > 0 ? `invalid resource name ${quoted(name)}: [${problems.join(' ')}]` : undefined
}

/** Whether the request is for this resource and not for one of its subresources. */
export function isAbout({ kind, subresource }: Attributes, group: string, plural: string): boolean {
  return subresource === '' && kind.group === group && kind.plural === plural
}
