/** A test actor whose thread is slow to exit. It reports whether the previous incarnation's thread still existed at startup. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import type { Behaviour } from '../../../src/kernel/behaviour.js'
import type { Protocol } from '../../../src/kernel/protocol.js'
import { runActor } from '../../../src/kernel/thread/entry.js'
import { ownThreadId } from '../../../src/kernel/thread/thread-time.js'

/** Each incarnation writes its thread ID to `file`. */
const lingering: Behaviour<Protocol, { readonly file: string }, unknown> = {
  role: 'test',
  init(_context, { file }) {
    const before = existsSync(file) ? readFileSync(file, 'utf8') : ''
    const metPredecessor = before !== '' && existsSync(`/proc/self/task/${before}`)
    writeFileSync(file, String(ownThreadId()))
    // A large heap takes time to free, which delays the thread's exit.
    const held = Array.from({ length: 500_000 }, (_, i) => ({ i }))
    return { inspect: () => ({ metPredecessor, held: held.length }) }
  },
}

await runActor(lingering, {})
