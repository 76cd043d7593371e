let nextTurn: Promise<void> | undefined

/**
 * Resolves in a turn of the event loop that has no HTTP parser on the stack.
 *
 * Node aborts the whole process if a worker is terminated while llhttp or nghttp2 is calling into JavaScript, and promise callbacks
 * run inside those calls too. Request handling starts here, so a handler that hangs or exhausts the heap ends only its own thread.
 *
 * Requests that arrived together share the turn. They then pass through each stage together, while its code is in the CPU's cache.
 */
export function ownTurn(): Promise<void> {
  nextTurn ??= new Promise((resolve) =>
    setImmediate(() => {
      nextTurn = undefined
      resolve()
    }),
  )
  return nextTurn
}
