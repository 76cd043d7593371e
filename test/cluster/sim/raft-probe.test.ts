import t from 'tap'
import { createRaftInspector } from '../../../src/cluster/sim/raft-probe.js'
import { createRaftReporter } from '../../../src/store/raft-probe.js'

t.test('each start of a replica that rejoined under a new member id is a new life', async (t) => {
  const { probe, onView, change } = createRaftInspector()
  const lives = []
  onView((_view, life) => lives.push(life))
  for (const id of [2, 125_954, 125_954]) {
    createRaftReporter(probe, { status: () => ({ id }) }, {}).opened(2, () => true)
    probe.observe({ id })
  }
  t.same(lives, [1, 1, 2])
  t.ok(change(2, {}), 'a membership change still goes to the replica by its own number')
})
