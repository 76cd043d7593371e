/**
 * Calls `listener` when `signal` is aborted, unless `until` was aborted first. A caller's signal can outlive what it cancels by far, and
 * a listener that stayed on it would keep all of that in memory.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void, until: AbortSignal): void {
  if (!signal || until.aborted) return
  signal.addEventListener('abort', listener, { once: true })
  until.addEventListener('abort', () => signal.removeEventListener('abort', listener), { once: true })
}

/** Like AbortSignal.any(), which in Node 20 leaves an entry on each source for ever. At least one source must be aborted in the end. */
export function eitherSignal(first: AbortSignal, second: AbortSignal): AbortSignal {
  const either = new AbortController()
  for (const source of [first, second])
    if (source.aborted) either.abort(source.reason)
    else onAbort(source, () => either.abort(source.reason), either.signal)
  return either.signal
}
