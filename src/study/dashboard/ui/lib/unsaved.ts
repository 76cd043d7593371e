/** Protects what the user has typed from a reload, another tab and closing the page. */
import { Store } from './store.js'

/**
 * A store that outlasts a reload. Each browser tab has its own copy, so none overwrites another's. Only `storable` of the value is
 * written to the browser's storage.
 */
export function keptStore<T>(key: string, initial: T, storable: (value: T) => T = (value) => value): Store<T> {
  const stored = sessionStorage.getItem(key)
  const store = new Store<T>(stored === null ? initial : JSON.parse(stored))
  store.subscribe(() => {
    try {
      sessionStorage.setItem(key, JSON.stringify(storable(store.value)))
    } catch {
      // It exceeds the browser's quota, so only askBeforeLeaving() protects it.
    }
  })
  return store
}

/** Makes the browser ask before it closes or reloads the page, whenever `hasUnsaved` is true. */
export function askBeforeLeaving(hasUnsaved: () => boolean): void {
  addEventListener('beforeunload', (event) => {
    if (hasUnsaved()) event.preventDefault()
  })
}
