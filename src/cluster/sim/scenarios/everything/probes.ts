/** A probe runs after the faults, when a request has no excuse to fail. */
import { sleep } from '../../../../base/clock.js'
import { messageOf } from '../../../../base/errors.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

/** Resolves with its problem, or rejects, if the responses are not the required ones. */
export type Probe = () => Promise<string | undefined>

/** An API server may still be restarting after a restore. */
const attemptsMax = 30

/** Repeats the probe, and fails the run with its first problem if it never succeeds. */
export async function mustSucceed({ sim, fail }: Run, invariant: CommitLogInvariant, probe: Probe): Promise<void> {
  let first: string | undefined
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const problem = await probe().catch(messageOf)
    if (!problem) return
    first ??= problem
    await sleep(sim.context.clock, 1_000)
  }
  fail({ invariant, objects: ['without faults'], message: first ?? '' })
}
