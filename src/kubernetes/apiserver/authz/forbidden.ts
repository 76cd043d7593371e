/** Builds the 403 response for an unauthorized request, with upstream's text (apiserver/pkg/endpoints/handlers/responsewriters). */
import { ApiError, forbidden } from '../../api/meta/status.js'
import { PlainError } from '../pipeline/plain-error.js'
import type { Attributes, Authorizer } from './authorizer.js'

/** Throws ApiError 403 if the request is not allowed, or PlainError if the authorizer failed. */
export function authorizeOrForbid(authorizer: Authorizer, attributes: Attributes): void {
  const { allowed, reason, error } = authorizer.authorize(attributes)
  if (allowed) return
  throw error === undefined ? forbiddenRequest(attributes, reason) : new PlainError(error)
}

/** The message echoes client input, so the response must stop browsers from sniffing it as HTML. */
export class ForbiddenRequest extends ApiError {}

export function forbiddenRequest(attributes: Attributes, reason: string): ForbiddenRequest {
  const text = `${forbiddenText(attributes)}${reason ? `: ${reason}` : ''}`
  const { resource } = attributes
  if (!resource) return new ForbiddenRequest(403, 'Forbidden', `forbidden: ${text}`, {})
  const { status } = forbidden({ group: resource.group, resource: resource.resource }, resource.name, text)
  return new ForbiddenRequest(403, 'Forbidden', status.message ?? '', status.details)
}

export function forbiddenText({ user, verb, resource, path }: Attributes): string {
  const who = `User ${JSON.stringify(user.name)} cannot ${verb}`
  if (!resource) return `${who} path ${JSON.stringify(path ?? '')}`
  const what = resource.subresource ? `${resource.resource}/${resource.subresource}` : resource.resource
  const where = resource.namespace ? `in the namespace ${JSON.stringify(resource.namespace)}` : 'at the cluster scope'
  return `${who} resource ${JSON.stringify(what)} in API group ${JSON.stringify(resource.group)} ${where}`
}
