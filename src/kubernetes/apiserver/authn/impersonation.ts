/** Handles the Impersonate-* request headers (apiserver/pkg/endpoints/filters/impersonation). */

import { getOwn, put } from '../../../base/records.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { ApiError, badRequest } from '../../api/meta/status.js'
import type { HttpRequest } from '../../http/listener.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import type { User } from '../pipeline/request.js'
import { type Impersonated, type ImpersonationMode, impersonationModes } from './impersonation-modes.js'

const extraPrefix = 'impersonate-extra-'
const maxCachedModes = 10_000

/**
 * Returns undefined if the request has no impersonation headers. `attributes` describes the request with the real user. Throws ApiError 400
 * or 403.
 */
export type Impersonate = (incoming: Pick<HttpRequest, 'headers' | 'values'>, attributes: () => Attributes) => Impersonated | undefined

export function createImpersonation(authorizer: Authorizer, gates: Gates = {}): Impersonate {
  // The last mode is the unconstrained one.
  const modes = isGateOn('ConstrainedImpersonation', gates) ? impersonationModes : impersonationModes.slice(-1)
  /** Each requester's last successful mode. It is tried first, because a requester usually keeps to one mode. */
  const lastModes = new Map<string, ImpersonationMode>()
  return (incoming, attributes) => {
    const wanted = wantedUser(incoming)
    if (!wanted) return undefined
    const request = attributes()
    const last = lastModes.get(request.user.name)
    let firstError: ApiError | undefined
    for (const mode of last ? [last, ...modes.filter((one) => one !== last)] : modes) {
      try {
        const impersonated = mode(wanted, request, authorizer)
        if (!impersonated) continue
        if (lastModes.size >= maxCachedModes) lastModes.clear()
        lastModes.set(request.user.name, mode)
        return impersonated
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        firstError ??= error
      }
    }
    throw firstError
  }
}

function wantedUser(incoming: Pick<HttpRequest, 'headers' | 'values'>): User | undefined {
  const { headers } = incoming
  const name = headers['impersonate-user'] ?? ''
  const uid = headers['impersonate-uid'] ?? ''
  const groups = headers['impersonate-group'] === undefined ? [] : incoming.values('impersonate-group')
  const extra = extraOf(incoming)
  if (name !== '') return { name, groups, ...(uid ? { uid } : {}), ...(extra ? { extra } : {}) }
  if (groups.length === 0 && uid === '' && extra === undefined) return undefined
  const fields = `Name:"", UID:${JSON.stringify(uid)}, Groups:${goStrings(groups)}, Extra:${goExtra(extra)}`
  throw badRequest(`requested &user.DefaultInfo{${fields}} without impersonating a user name`)
}

/** This and goExtra() imitate Go's %#v. */
function goStrings(values: readonly string[]): string {
  return values.length === 0 ? '[]string(nil)' : `[]string{${values.map((value) => JSON.stringify(value)).join(', ')}}`
}

function goExtra(extra: User['extra']): string {
  if (!extra) return 'map[string][]string(nil)'
  const entries = Object.keys(extra).sort()
  return `map[string][]string{${entries.map((key) => `${JSON.stringify(key)}:${goStrings(getOwn(extra, key) ?? [])}`).join(', ')}}`
}

function extraOf(incoming: Pick<HttpRequest, 'headers' | 'values'>): Record<string, readonly string[]> | undefined {
  let extra: Record<string, readonly string[]> | undefined
  for (const header in incoming.headers) {
    if (!header.startsWith(extraPrefix)) continue
    extra ??= {}
    put(extra, decodeKey(header.slice(extraPrefix.length)), incoming.values(header))
  }
  return extra
}

function decodeKey(key: string): string {
  try {
    return decodeURIComponent(key)
  } catch {
    return key
  }
}
