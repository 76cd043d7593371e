/** One actor's view of which actors are running. The host updates it on every start and exit. */
import type { Address } from './address.js'
import type { MonitorEvent } from './context.js'

export interface Directory {
  lookup(name: string): Address | undefined
  /** Sorted by name. */
  running(): readonly Address[]
  /** Applies a start or an exit. Stale events, such as the exit of an earlier incarnation, are ignored. */
  update(event: MonitorEvent): void
  /** Listeners are called asynchronously, in event order. */
  monitor(name: string, listener: (event: MonitorEvent) => void): { cancel(): void }
}

export function createDirectory(defer: (run: () => void) => void): Directory {
  const actors = new Map<string, Address>()
  const listeners = new Map<string, Set<(event: MonitorEvent) => void>>()
  /** The cached result of running(), cleared by every start or exit. */
  let sorted: readonly Address[] | undefined
  const notify = (listener: (event: MonitorEvent) => void, name: string, event: MonitorEvent) =>
    defer(() => {
      if (listeners.get(name)?.has(listener)) listener(event)
    })
  return {
    lookup: (name) => actors.get(name),
    running() {
      sorted ??= [...actors.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
      return sorted
    },
    update(event) {
      const { name, incarnation } = event.address
      const known = actors.get(name)
      if (event.type === 'up') {
        if (known && known.incarnation >= incarnation) return
        actors.set(name, event.address)
      } else {
        if (known?.incarnation !== incarnation) return
        actors.delete(name)
      }
      sorted = undefined
      for (const listener of listeners.get(name) ?? []) notify(listener, name, event)
    },
    monitor(name, listener) {
      const subscription = (event: MonitorEvent) => listener(event)
      const set = listeners.get(name) ?? new Set()
      listeners.set(name, set.add(subscription))
      const address = actors.get(name)
      if (address) notify(subscription, name, { type: 'up', address })
      return { cancel: () => void set.delete(subscription) }
    },
  }
}
