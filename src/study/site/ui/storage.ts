/** What the browser keeps for each lesson. Sites that share an origin keep their items apart by path. */
import { Store } from '../../dashboard/ui/lib/store.js'

const prefixes = { draft: 'troupe.study', results: 'troupe.study.results' }

type Item = keyof typeof prefixes

const keyOf = (item: Item, lesson: string): string => `${prefixes[item]}:${new URL('.', location.href).pathname}:${lesson}`

export const readItem = (item: Item, lesson: string): string | undefined => localStorage.getItem(keyOf(item, lesson)) ?? undefined

/** `undefined` deletes the item. Returns false if the storage is full. */
export function writeItem(item: Item, lesson: string, text: string | undefined): boolean {
  try {
    if (text === undefined) localStorage.removeItem(keyOf(item, lesson))
    else localStorage.setItem(keyOf(item, lesson), text)
    return true
  } catch {
    return false
  }
}

/** Changes whenever another tab may have written an item. */
export const otherTabs = new Store(0)

// A page gets no storage events while it is in the back/forward cache.
for (const type of ['storage', 'pageshow']) addEventListener(type, () => otherTabs.set(otherTabs.value + 1))
