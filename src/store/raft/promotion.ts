/**
 * Automatic promotion of learners (the promoteLearners option). The leader checks once per election timeout. A learner has caught up if it
 * has all entries that the leader had at the previous check, so promoting it does not reduce availability (the rounds of the thesis,
 * section 4.2.1). A demoted voter is promoted again too, so a voter that should stop voting must be removed.
 */
import type { Progress } from './progress.js'
import type { RaftState } from './state.js'
import type { NodeId } from './types.js'

/** Returns a learner that has caught up, if any, and starts the next round. Other learners wait for a later check. */
export function caughtUpLearner(state: RaftState): NodeId | undefined {
  let found: NodeId | undefined
  for (const [id, progress] of state.progress) {
    if (!progress.learner) continue
    if (found === undefined && isCaughtUp(progress)) found = id
    progress.roundEnd = state.log.lastIndex
  }
  return found
}

function isCaughtUp({ state, recentActive, match, roundEnd }: Progress): boolean {
  return state === 'replicate' && recentActive && roundEnd !== undefined && match >= roundEnd
}
