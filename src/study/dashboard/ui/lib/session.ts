/** The token is kept in localStorage, not in a cookie, because browsers send cookies to every port of a host. */
import { CodedError, codeOf, fromWire } from '../../../../base/errors.js'
import { Store } from './store.js'

const storageKey = 'troupe.token'

export const isRefused = new Store(false)

export const token = (): string => localStorage.getItem(storageKey) ?? 'none'

export const disconnected = (): CodedError => new CodedError('Disconnected', 'The dashboard server is not reachable')

export async function post<T>(path: string, params: object, signal: AbortSignal | null = null, secret = token()): Promise<T> {
  const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' }
  const response = await fetch(`/api/${path}`, { method: 'POST', headers, body: JSON.stringify(params), signal }).catch(() => {
    throw disconnected()
  })
  const { result, error } = await response.json()
  if (error) throw fromWire(error)
  return result
}

/** Takes a token out of the address bar, if there is one, and checks the session. */
export async function signIn(): Promise<void> {
  const given = /^#token=([\w-]+)/.exec(location.hash)?.[1]
  if (given) history.replaceState(null, '', '#/')
  try {
    localStorage.setItem(storageKey, await post<string>('session', {}, null, given))
    isRefused.set(false)
  } catch (error) {
    if (given) await signIn()
    else if (codeOf(error) === 'Unauthorized') isRefused.set(true)
  }
}

addEventListener('hashchange', () => {
  if (location.hash.startsWith('#token=')) location.reload()
})
