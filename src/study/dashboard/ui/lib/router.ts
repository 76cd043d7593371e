/** The page's state lives in the fragment, as #/VIEW?NAME=VALUE, so every state has a link. */
import { Store, useStore } from './store.js'

export type Params = Readonly<Record<string, string | undefined>>

export interface Route {
  readonly view: string
  readonly params: Params
}

function parse(): Route {
  const [, view, query] = /^#\/([\w-]*)\??(.*)/.exec(location.hash) ?? []
  return { view: view || 'actors', params: Object.fromEntries(new URLSearchParams(query)) }
}

const route = new Store(parse())
addEventListener('hashchange', () => route.set(parse()))

export const useRoute = (): Route => useStore(route)

/** Empty parameters are left out. */
export function href(view: string, params: Params = {}): string {
  const query = new URLSearchParams(Object.entries(params).flatMap(([name, value]) => (value ? [[name, value]] : [])))
  return `#/${view}${query.size > 0 ? `?${query}` : ''}`
}

/** A link to the current view with some parameters changed. */
export const hrefWith = (changes: Params): string => href(route.value.view, { ...route.value.params, ...changes })

/** With `replace`, the change adds no history entry. */
export function setParams(changes: Params, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', hrefWith(changes))
  route.set(parse())
}
