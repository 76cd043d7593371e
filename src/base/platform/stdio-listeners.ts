/**
 * Node pipes each worker's output to the parent's stdout and stderr, which adds listeners to both. With ten workers, the program's own
 * next pipe() would print a MaxListenersExceededWarning.
 */

function changeLimits(by: number): void {
  for (const stream of [process.stdout, process.stderr]) {
    const limit = stream.getMaxListeners()
    // 0 means no limit, and the program may have set a lower one meanwhile.
    if (limit > 0 && limit + by > 0) stream.setMaxListeners(limit + by)
  }
}

/** Raises the listener limit of both streams for this many workers. The returned function lowers it again, once. */
export function reserveStdioListeners(workers: number): () => void {
  let reserved = workers
  changeLimits(reserved)
  return () => {
    changeLimits(-reserved)
    reserved = 0
  }
}
