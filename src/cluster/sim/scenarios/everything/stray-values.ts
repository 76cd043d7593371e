/** Finds the traces of a missing value in JSON. No generated input has them, so a component has built a message, a name or a number from one. */
import { registryWatch } from '../../../../faults/verdicts/invariants/registry-events.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

const invariant: CommitLogInvariant = 'NoStrayValues'
/** Two of upstream's messages use the English word. */
const trace = /\bundefined\b(?! field| behavior)|\bNaN\b|\[object Object\]/

/** Returns a problem that quotes the first trace, if there is one. */
export function strayValueIn(json: string): string | undefined {
  const at = json.search(trace)
  return at < 0 ? undefined : `has the text of a missing value: ${json.slice(Math.max(0, at - 80), at + 40)}`
}

/** Checks every version of every object, including Events. */
export function checkStoredText({ log, fail }: Run): void {
  const decoder = new TextDecoder()
  for (const { item } of log.keys) {
    const message = item.key.startsWith(registryWatch.key) && strayValueIn(decoder.decode(item.value))
    if (message) return fail({ invariant, objects: [item.key], message })
  }
}
