/** Impersonation: acting as somebody else, as headers ask for it (apiserver/pkg/endpoints/filters/impersonation). */

import { ApiError, badRequest } from '../../api/meta/status.js'
import { getOwn, put } from '../../base/records.js'
import type { Incoming } from '../../http/listener.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import type { User } from '../pipeline/request.js'
import { type Impersonated, type ImpersonationMode, impersonationModes } from './impersonation-modes.js'

const extraPrefix = 'impersonate-extra-'
/** Users whose mode is remembered. */
const rememberedMax = 10_000

/** Who to act as; undefined when no header asks for another. `attributes`: what is asked, by who really asks. Throws ApiError 400 and 403. */
export type Impersonate = (incoming: Pick<Incoming, 'headers' | 'values'>, attributes: () => Attributes) => Impersonated | undefined

export function createImpersonation(authorizer: Authorizer): Impersonate {
  /** Who acts as others mostly does it in one way, which is tried first. */
  const lastModes = new Map<string, ImpersonationMode>()
  return (incoming, attributes) => {
    const wanted = wantedUser(incoming)
    if (!wanted) return undefined
    const request = attributes()
    const last = lastModes.get(request.user.name)
    let refused: ApiError | undefined
    for (const mode of last ? [last, ...impersonationModes.filter((one) => one !== last)] : impersonationModes) {
      try {
        const impersonated = mode(wanted, request, authorizer)
        if (!impersonated) continue
        if (lastModes.size >= rememberedMax) lastModes.clear()
        lastModes.set(request.user.name, mode)
        return impersonated
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        refused ??= error
      }
    }
    throw refused
  }
}

function wantedUser(incoming: Pick<Incoming, 'headers' | 'values'>): User | undefined {
  const { headers } = incoming
  const name = headers['impersonate-user'] ?? ''
  const uid = headers['impersonate-uid'] ?? ''
  const groups = headers['impersonate-group'] === undefined ? [] : incoming.values('impersonate-group')
  const extra = extraOf(incoming)
  if (name !== '') return { name, groups, ...(uid ? { uid } : {}), ...(extra ? { extra } : {}) }
  if (groups.length === 0 && uid === '' && extra === undefined) return undefined
  const asked = `Name:"", UID:${JSON.stringify(uid)}, Groups:${goStrings(groups)}, Extra:${goExtra(extra)}`
  throw badRequest(`requested &user.DefaultInfo{${asked}} without impersonating a user name`)
}

/** As Go's %#v writes it, here and below. */
function goStrings(values: readonly string[]): string {
  return values.length === 0 ? '[]string(nil)' : `[]string{${values.map((value) => JSON.stringify(value)).join(', ')}}`
}

function goExtra(extra: User['extra']): string {
  if (!extra) return 'map[string][]string(nil)'
  const entries = Object.keys(extra).sort()
  return `map[string][]string{${entries.map((key) => `${JSON.stringify(key)}:${goStrings(getOwn(extra, key) ?? [])}`).join(', ')}}`
}

function extraOf(incoming: Pick<Incoming, 'headers' | 'values'>): Record<string, readonly string[]> | undefined {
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
