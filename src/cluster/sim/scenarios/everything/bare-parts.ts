/** Checks the parts that need no actor, and so can take thousands of steps for the cost of a few requests. */
import { messageOf } from '../../../../base/errors.js'
import { fuzzRaft } from '../raft/fuzz.js'
import { mustHold } from '../scenario.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'
import { fuzzWorkQueue } from './work-queue.js'

const raftGroups = 15

/** Rejects with code 'Violated'. */
export async function checkBareParts({ options, components }: Run): Promise<void> {
  const check = (invariant: CommitLogInvariant, object: string, fuzz: (seed: string) => unknown): Promise<unknown> =>
    Promise.resolve(`${options.seed}/${object}`)
      .then(fuzz)
      .catch((error: unknown) => mustHold([{ invariant, objects: [object], message: messageOf(error) }]))
  await check('QueueMatchesModel', 'a work queue', (seed) => fuzzWorkQueue(seed, components.createWorkQueue))
  for (let group = 1; group <= raftGroups; group++)
    await check('RaftFollowsItsRules', `group ${group}`, (seed) => fuzzRaft(seed, components.createRaftNode))
}
