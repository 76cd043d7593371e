/** Schedules callbacks on Node's event loop. */

/** Runs `run` in a later event loop iteration, after pending I/O. */
export function defer(run: () => void): void {
  setImmediate(run)
}

/** The number of setImmediate() callbacks that are scheduled in one batch. */
const turnsAhead = 64
let waiting: (() => void)[] = []
let scheduled = 0
let isInBatch = false

/** Whether the current code follows from a callback of nextTurn(), and not from a real timer or I/O. Nothing runs within a batch but its turns. */
export const isInTurn = (): boolean => isInBatch

function endBatch(): void {
  isInBatch = false
}

function turn(): void {
  isInBatch = true
  scheduled--
  const due = waiting
  waiting = []
  for (const run of due) run()
}

/**
 * Calls `run` once the microtask queue has drained. Node drains it between any two setImmediate() callbacks, so these are scheduled in
 * batches: a full event loop iteration for each would cost three times as much.
 */
export function nextTurn(run: () => void): void {
  waiting.push(run)
  if (scheduled > 0) return
  for (; scheduled < turnsAhead; scheduled++) setImmediate(turn)
  setImmediate(endBatch)
}
