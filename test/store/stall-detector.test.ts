/** A replica is stalled if it cannot confirm that it is up to date. For a follower, only responses from the current leader confirm that. */
import t from 'tap'
import { StallDetector } from '../../src/store/stall-detector.js'

const log = { applied: 7, committed: 7, lastIndex: 7 }
const detectorOf = (id, role, leader) =>
  new StallDetector({ inspect: () => ({ id, role, leader, term: 1, log }) }, { stallMs: 50, tickMs: 10 })

t.test('a learner, which never starts an election, is stalled if the replica that it follows no longer leads', async (t) => {
  for (const [role, isStalled] of [
    ['leader', false],
    ['follower', true],
  ]) {
    const [learner, followed] = [detectorOf(1, 'follower', 2), detectorOf(2, role, role === 'leader' ? 2 : 3)]
    learner.leaderChanged()
    for (let tick = 0; tick < 20; tick++) {
      learner.tick()
      followed.receive(1, learner.stampFor(2))
      learner.receive(2, followed.stampFor(1))
    }
    t.equal(learner.isStalled, isStalled, role)
  }
})
