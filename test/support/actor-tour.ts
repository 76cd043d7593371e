/** A system whose scenario uses every feature of troupe/actors. It must pass on threads and in the simulator. */
import assert from 'node:assert/strict'
import { CodedError, defineSystem, supervisor, worker } from '../../src/library/actors.js'

function node(context, config) {
  const { actor, storage } = context
  const inbox = []
  return {
    describe: () => ({ config, incarnation: context.incarnation }),
    put: (value) => storage.set('key', value),
    get: () => storage.get('key'),
    note: (text, from) => void inbox.push(`${from}:${text}`),
    take: () => inbox.splice(0),
    send: (text) => actor('b').cast('note', text),
    ask: (options) => actor('b').call('take', undefined, options),
    never: () => new Promise(() => {}),
    wait: () =>
      void actor('b')
        .call('never')
        .catch(() => storage.set('key', 'written after death')),
    watch: (name) => void context.monitor(name, (state) => inbox.push(state)),
    refuse: () => Promise.reject(new CodedError('Refused', 'no')),
    fail: () => Promise.reject(new Error('a bug')),
    failLater: () => void context.after(1, () => Promise.reject(new Error('a bug in a timer'))),
    forget: () => void actor('a').call('refuse'),
    stop: () => context.stop(),
  }
}

async function faults(system) {
  const a = system.actor('a')
  const delivered = async (heal) => {
    await a.call('send', 'x')
    await heal()
    return a.call('ask')
  }
  assert.deepEqual(await delivered(() => {}), ['a:x'])
  assert.deepEqual(await delivered(await system.drop('a', 'b')), [])
  assert.deepEqual(await delivered(await system.partition('b', ['a'])), [])
  assert.deepEqual(await delivered(await system.duplicate('a', 'b')), ['a:x', 'a:x'])
  for (const inject of [() => system.pause('b'), () => system.partition('a', 'b')]) {
    const heal = await inject()
    await assert.rejects(a.call('ask', { timeoutMs: 20 }), { code: 'DeadlineExceeded' })
    await heal()
  }
  const heal = await system.delay('a', 'b', 100)
  const before = system.now()
  await a.call('ask')
  assert(system.now() - before >= 90)
  await heal()
}

async function supervision(system) {
  const [a, b] = [system.actor('a'), system.actor('b')]
  const reaches = (name, incarnation) =>
    system.until(`${name} restarts`, async () => (await system.actor(name).call('describe')).incarnation === incarnation, {
      timeoutMs: 60_000,
    })
  await assert.rejects(a.call('refuse'), { code: 'Refused' })
  await assert.rejects(a.call('toString'), { code: 'NoSuchMethod' })
  assert.deepEqual(await a.call('describe'), { config: { size: 1 }, incarnation: 1 })
  await a.call('put', [1])
  await a.call('note', 'volatile')
  await a.call('wait')
  await system.kill('a')
  await reaches('a', 2)
  assert.deepEqual([await a.call('get'), await a.call('take'), await b.call('get')], [[1], [], undefined])
  system.actor('left').cast('fail')
  await reaches('right', 2)
  await system
    .actor('right')
    .call('forget')
    .catch(() => {})
  await reaches('left', 3)
  b.cast('failLater')
  await reaches('b', 2)
  await a.call('watch', 'b')
  b.cast('stop')
  await system.until('b is down', async () => (await a.call('take')).includes('down'))
  await system.sleep(100)
  await assert.rejects(b.call('get'))
  await system.restart('b')
  assert.equal((await b.call('describe')).incarnation, 3)
}

// biome-ignore lint/style/noDefaultExport: a system is loaded from the default export
export default defineSystem({
  title: 'Tour',
  expectedCrashes: [{ message: /a bug/ }, { actor: 'right' }],
  root: supervisor({
    a: worker(node, { config: { size: 1 } }),
    b: worker(node, { restart: 'transient' }),
    pair: supervisor({ left: worker(node), right: worker(node) }, { strategy: 'one-for-all' }),
  }),
  async scenario(system) {
    system.log.info('begin')
    await faults(system)
    await supervision(system)
    return system.random.uint32()
  },
})
