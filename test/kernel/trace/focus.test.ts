import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { scenarioOf } from '../../../src/cluster/sim/scenarios/catalog.js'
import { formatTrace, parseTrace } from '../../../src/kernel/trace/file.js'
import { involvedActors } from '../../../src/kernel/trace/focus.js'
import { raftRoles } from '../../../src/kernel/trace/raft-roles.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'
import { readRun } from '../../../src/kernel/trace/run.js'
import { loadLesson } from '../../../src/study/drivers/lesson-files.js'
import { runLesson } from '../../../src/study/run-lesson.js'

setMaxListeners(0)

t.test('every inferred role is one that the replica really had in that term', async (t) => {
  const store = scenarioOf('store')
  for (const seed of ['1', '2']) {
    const real = new Set()
    const trace = keepTrace()
    const run = (sim, options) => {
      sim.raft.onView(({ id, role, term }) =>
        real.add(`store-${id} ${{ preCandidate: 'pre-candidate', learner: 'follower' }[role] ?? role} ${term}`),
      )
      return store.run(sim, options)
    }
    await executeRun({ seed }, { turn: nextTurn, trace, scenario: { ...store, run } })
    // Term 1 begins before the scenario can observe it.
    const inferred = [...raftRoles(trace.records)].flatMap(([name, changes]) =>
      changes.filter(({ role, term }) => role !== 'unknown' && term > 1).map(({ role, term }) => `${name} ${role} ${term}`),
    )
    t.match(inferred.join(), /leader/)
    t.same(
      inferred.filter((state) => !real.has(state)),
      [],
    )
  }
})

t.test("a lesson's trace file keeps the title and question", async (t) => {
  const loaded = await loadLesson('figure-8')
  const text = formatTrace((await runLesson(loaded, {}, nextTurn)).file)
  t.has(parseTrace(text).header, { troupeTrace: 1, title: loaded.lesson.title, question: loaded.lesson.question })
  t.throws(() => parseTrace(text.replace('"title":', '"actors":[1],"title":')), { code: 'TraceDamaged' })
})

t.test('a violation involves the actors that handled the object it names', async (t) => {
  const call = (actor, object) => ({ kind: 'sent', type: 'call', actor, peer: 'apiserver', objects: [object] })
  const records = [
    call('scheduler', 'pods/default/web-1'),
    ...Array.from({ length: 100 }, (_, i) => call(`other-${i % 10}`, 'pods/default/web-10')),
    { kind: 'violation', actor: 'judge', detail: 'Pod default/web-1: bound twice' },
  ]
  t.same(involvedActors({ header: {}, records }, records.length - 1), ['scheduler', 'apiserver'])
})

t.test('a live trace opens with every writer, however late it writes', async (t) => {
  const writers = [...Array.from({ length: 7 }, (_, i) => `controller-${i}`), 'kubelet-node-1', 'kubelet-node-2', 'kubelet-node-3']
  const records = writers.map((actor) => ({ kind: 'sent', type: 'call', actor, peer: 'apiserver', detail: 'PATCH /api/v1/pods/web' }))
  t.same([...involvedActors({ header: { source: 'cluster' }, records }, 0)].sort(), ['apiserver', ...writers])
})

t.test('a fault that was recorded ahead of a late batch is shown at its own time', async (t) => {
  const records = Object.entries({ fault: 2, sent: 1, crashed: 3 }).map(([kind, at]) => ({ kind, at, actor: 'a', slot: 0, clock: [1] }))
  t.same(
    readRun({}, records).records.map(({ at }) => at),
    [1, 2, 3],
  )
})
