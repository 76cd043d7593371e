/**
 * For speed, the model checker skips turns of the event loop, the encoding of messages, and the formatting of unchanged state. None of
 * these shortcuts may change a result.
 */

import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { rejectionScope } from '../../../src/base/platform/rejection-scope.js'
import { decodeEnvelope, encodeEnvelope } from '../../../src/kernel/codec.js'
import { check, defineSystem, supervisor, worker } from '../../../src/library/actors.js'
import { modelScope } from '../../../src/study/user-actors/drivers/model-scope.js'
import { Message } from '../../../src/study/user-actors/model/message.js'
import { withModel } from '../../../src/study/user-actors/model/model.js'
import { runAtRandom } from '../../../src/study/user-actors/model/random.js'
import { hashOf } from '../../../src/study/user-actors/model/record.js'
import { pack } from '../../../src/study/user-actors/packing.js'
import { snapshotOf } from '../../../src/study/user-actors/properties.js'
import { canonical } from '../../../src/study/user-actors/values.js'
import { generatedSystem } from './generated.js'
import { heartbeats } from './textbook/heartbeats.js'

t.setTimeout(120_000)

t.test('skipping turns of the event loop does not change a run', async (t) => {
  const systems = [
    ...Object.values(heartbeats).map((systemWith) => systemWith(false)),
    ...Array.from({ length: 100 }, (_, i) => generatedSystem(i)),
  ]
  const runAll = async (scope: typeof modelScope) => {
    const found = { hashes: [], turns: 0 }
    const turn = (run: () => void): void => {
      found.turns++
      nextTurn(run)
    }
    for (const system of systems)
      await withModel(system, { seed: '1', turn, rejectionScope: scope }, async (model) =>
        found.hashes.push(hashOf(await runAtRandom(model, await model.start(), '1'))),
      )
    return found
  }
  const [quick, plain] = [await runAll(modelScope), await runAll(rejectionScope)]
  t.same(quick.hashes, plain.hashes)
  t.ok(quick.turns < plain.turns / 2, `${quick.turns} turns instead of ${plain.turns}`)
})

t.test('a step includes the callbacks that a synchronous handler queues', async (t) => {
  const ways = {
    'a resolved promise': ({ resolve }) => resolve(),
    'a rejected promise': ({ reject }) => reject(),
    'a promise resolved with another': ({ resolve, settled }) => resolve(settled),
    'then()': ({ settled, run }) => settled.then(run),
    'queueMicrotask()': ({ run }) => queueMicrotask(run),
    'process.nextTick()': ({ run }) => process.nextTick(run),
  }
  for (const [name, queue] of Object.entries(ways)) {
    const a = worker(({ storage }) => {
      const tools = { run: () => storage.set('ran', true), settled: Promise.resolve() }
      if (name.includes('promise')) new Promise((resolve, reject) => Object.assign(tools, { resolve, reject })).then(tools.run, tools.run)
      return { go: () => void queue(tools) }
    })
    const system = defineSystem({
      root: supervisor({ a }),
      faults: {},
      scenario: ({ actor }) => actor('a').cast('go'),
      invariants: { idle: ({ a }) => !a.ran },
    })
    t.equal((await check(system, { seeds: 1 })).counterexample?.schedule, 'scenario>a:go', name)
  }
})

const scalars = [undefined, null, true, 0, -0, 0.1, 2 ** 60, Number.NaN, 1n, '', 'é', '\ud800', '\ud800'.repeat(100), '😀']
const objects = [[], Array(1), Object.assign([0], { more: 1 }), {}, { ['\ud800'.repeat(100)]: 1 }, new Date(1), Uint8Array.of(1)]
const values = [...scalars, ...objects].flatMap((value) => [value, [value], { value }, new Set([value]), new Map([[1, value]])])

t.test('a message has the value that the codec would give', async (t) => {
  const header = { type: 'cast', from: 'a', to: 'b', method: 'put', id: 0, incarnation: 0 } as const
  const differing = values.filter((value) => {
    const params = pack(value, 'msgpack')
    return !isDeepStrictEqual(
      new Message(header, params).payload,
      decodeEnvelope(encodeEnvelope({ type: 'cast', method: '', params, trace: { clock: [], slot: 0 } })).params,
    )
  })
  t.same(differing, [])
  t.throws(() => new Message(header, ['x'.repeat(17 * 2 ** 20)]), { code: 'BadMessage' })
})

t.test('the previous snapshot is reused exactly when the new state has the same canonical text', async (t) => {
  const of = (value: unknown, previous?) => snapshotOf(undefined, () => ({ value }), previous)
  const wrong = values.flatMap((first) => {
    const before = of(first)
    return values.filter((value) => (of(value, before) === before) !== (canonical(value) === canonical(first)))
  })
  t.same(wrong, [])
})
