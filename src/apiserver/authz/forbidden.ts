/** The 403 of a request that is not allowed, in upstream's words (apiserver/pkg/endpoints/handlers/responsewriters). */
import { ApiError, forbidden } from '../../api/meta/status.js'
import { PlainError } from '../pipeline/plain-error.js'
import type { Attributes, Authorizer } from './authorizer.js'

/** Throws ApiError 403 unless the authorizer allows it, PlainError when it could not judge. */
export function authorizeOrForbid(authorizer: Authorizer, attributes: Attributes): void {
  const { allowed, reason, error } = authorizer.authorize(attributes)
  if (allowed) return
  throw error === undefined ? forbiddenRequest(attributes, reason) : new PlainError(error)
}

/** Its answer shows what the client has sent, which no browser may take for a page. */
export class ForbiddenRequest extends ApiError {}

export function forbiddenRequest(attributes: Attributes, reason: string): ForbiddenRequest {
  const text = `${forbiddenText(attributes)}${reason ? `: ${reason}` : ''}`
  const { resource } = attributes
  if (!resource) return new ForbiddenRequest(403, 'Forbidden', `forbidden: ${text}`, {})
  const { status } = forbidden({ group: resource.group, resource: resource.resource }, resource.name, text)
  return new ForbiddenRequest(403, 'Forbidden', status.message ?? '', status.details)
}

function forbiddenText({ user, verb, resource, path }: Attributes): string {
  const who = `User ${JSON.stringify(user.name)} cannot ${verb}`
  if (!resource) return `${who} path ${JSON.stringify(path ?? '')}`
  const what = resource.subresource ? `${resource.resource}/${resource.subresource}` : resource.resource
  const where = resource.namespace ? `in the namespace ${JSON.stringify(resource.namespace)}` : 'at the cluster scope'
  return `${who} resource ${JSON.stringify(what)} in API group ${JSON.stringify(resource.group)} ${where}`
}
