/**
 * Calls `listener` when `signal` is aborted, unless `until` was aborted first. A caller's signal can outlive what it cancels by far, and
 * a listener that stayed on it would keep all of that in memory.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void, until: AbortSignal): void {
  if (!signal || until.aborted) return
  signal.addEventListener('abort', listener, { once: true })
  until.addEventListener('abort', () => signal.removeEventListener('abort', listener), { once: true })
}
