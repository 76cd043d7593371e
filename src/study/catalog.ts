/** The package's lessons, in the recommended order. Their code and pages are in docs/study. */
import { CodedError } from '../base/errors.js'

export interface CatalogEntry {
  readonly name: string
  readonly bug: { readonly name: string; readonly about: string }
}

const entry = (name: string, bug: string, about: string): CatalogEntry => ({ name, bug: { name: bug, about } })

export const lessons: readonly CatalogEntry[] = [
  entry('lost-update', 'writes-without-version', 'a teller updates the account without the version that it read'),
  entry('aba', 'compares-the-value', 'the compare-and-swap checks the value, so it misses a change that was later reverted'),
  entry('stale-cache', 'trusts-its-cache', 'the controller trusts a cache that does not yet include its own write'),
  entry('dual-reconcile', 'server-names-the-child', 'each attempt generates a new child name, so a duplicate causes no conflict'),
  entry('missed-event', 'edge-triggered', 'the controller adds up events instead of reading the current state'),
  entry('dual-write', 'stores-then-sends', 'the shop does not repeat a message that a crash kept it from sending'),
  entry('mutual-call', 'waits-while-busy', 'an account handles no other payment while it waits for the other account'),
  entry('priority-inversion', 'no-inheritance', 'a job that blocks a high-priority job keeps its own low priority'),
  entry('lease-and-pause', 'writes-without-token', 'a worker writes without a fencing token, even though its lease may have expired'),
  entry('split-brain', 'old-leader-answers', 'a leader serves reads without confirming its leadership'),
  entry('figure-8', 'commit-old-term-by-counting', 'a leader commits an entry from an earlier term as soon as a majority has it'),
]

/** Throws 'InvalidOption' for an unknown name. */
export function lessonOf(name: string): CatalogEntry {
  const found = lessons.find((lesson) => lesson.name === name)
  if (found) return found
  throw new CodedError('InvalidOption', `Unknown lesson "${name}"; available lessons: ${lessons.map((lesson) => lesson.name).join(', ')}`, {
    details: { option: 'lesson' },
  })
}
