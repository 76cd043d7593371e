/** With default options, neither long work nor a suspended machine ends an actor. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { noSignals } from '../support/platform.js'
import { onThreads, tree, worker } from './harness.js'

const exits = ({ events }) => events.filter(({ type }) => type === 'ended').map(({ reason }) => reason.type)

t.test('work that blocks the event loop is not a hang, but an injected hang is', async (t) => {
  await onThreads(tree([worker('a')]), {}, async (harness) => {
    await harness.echo('a').call('spin', { ms: 1_500 }, { timeoutMs: 60_000 })
    t.same(exits(harness), [])
    await harness.host.fault('a', { id: 'hang', layer: 'actor', type: 'hang', forMs: 4_000 })
    await harness.until('it is ended', () => exits(harness).length > 0)
    t.same(exits(harness), ['hung'])
  })
})

t.test('an injected hang of a starting actor does not last until its start timeout', async (t) => {
  await onThreads(tree([worker('a')]), {}, async (harness) => {
    const late = worker('late', { startMs: 20_000, restart: 'temporary' }, { config: { initTakesMs: 10_000 } })
    harness.supervisor.startChild('root', late).catch(() => {})
    await harness.until('it is starting', () => harness.events.some(({ type, name }) => type === 'starting' && name === 'late'))
    await harness.host.fault('late', { id: 'hang', layer: 'actor', type: 'hang' })
    await harness.until('it is ended', () => exits(harness).length > 0)
    t.same(exits(harness), ['hung'])
  })
})

t.test('suspended time counts against neither the watchdog nor a start deadline', { skip: noSignals }, async (t) => {
  await onThreads(tree([worker('busy')]), { hangMs: 1_000 }, async (harness) => {
    await harness.echo('busy').call('echo', {})
    const work = harness.echo('busy').call('spin', { ms: 400 }, { timeoutMs: 60_000 })
    await new Promise(setImmediate)
    const started = harness.supervisor.startChild('root', worker('late', { startMs: 2_000 }, { config: { initTakesMs: 50 } }))
    execFileSync('sh', ['-c', 'kill -STOP $PPID; sleep 3; kill -CONT $PPID'])
    await Promise.all([work, started])
    t.same(exits(harness), [])
  })
})
