/**
 * When a student's code counts as blocked, on the command line and in a browser. The model checker takes a turn of the event loop every few
 * steps, so a watchdog on another thread counts the seconds without one.
 */

/** After `hint` seconds the student is told, and after `max` the code is stopped. Loading the module counts as one turn. */
export const blockedSeconds = { hint: 3, max: 20 }

/** A line of progress. Undefined while a pause may still be ordinary. */
export const blockedHint = (seconds: number): string | undefined =>
  seconds >= blockedSeconds.hint ? `The code has been blocked for ${seconds} s. Does a handler have an endless loop?` : undefined

export const blockedSummary =
  `The code blocked for ${blockedSeconds.max} s. Does it have an endless loop? ` +
  'A loop cannot wait for a message or a timer, because none arrives until the handler returns or awaits sleep() or a call.'
