/** With default options, neither long work nor a suspended machine ends an actor. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { noSignals } from '../support/platform.js'
import { onThreads, tree, worker } from './stages.js'

const exits = ({ events }) => events.filter(({ type }) => type === 'ended').map(({ reason }) => reason.type)

t.test('work that blocks the event loop is not a hang, but an injected hang is', async (t) => {
  await onThreads(tree([worker('a')]), {}, async (stage) => {
    await stage.echo('a').call('spin', { ms: 1_500 }, { timeoutMs: 60_000 })
    t.same(exits(stage), [])
    await stage.host.fault('a', { id: 'hang', layer: 'actor', type: 'hang', forMs: 4_000 })
    await stage.until('it is ended', () => exits(stage).length > 0)
    t.same(exits(stage), ['hung'])
  })
})

t.test('suspended time counts against neither the watchdog nor a start deadline', { skip: noSignals }, async (t) => {
  await onThreads(tree([worker('busy')]), { hangMs: 1_000 }, async (stage) => {
    await stage.echo('busy').call('echo', {})
    const work = stage.echo('busy').call('spin', { ms: 400 }, { timeoutMs: 60_000 })
    await new Promise(setImmediate)
    const started = stage.supervisor.startChild('root', worker('late', { startMs: 2_000 }, { config: { initTakesMs: 50 } }))
    execFileSync('sh', ['-c', 'kill -STOP $PPID; sleep 3; kill -CONT $PPID'])
    await Promise.all([work, started])
    t.same(exits(stage), [])
  })
})
