/** Of several requests with the same content, each learns its own outcome when the store fails under them. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'
import { reasonOf } from '../../../src/kubernetes/client/status-error.js'

setMaxListeners(0)
const namespace = 'default'
const losses = {
  requests: { type: 'pause', actors: 'store-*' },
  responses: { type: 'clog', from: 'store-*', to: 'apiserver' },
}

for (const [lost, fault] of Object.entries(losses))
  t.test(`one write has one winner when the store loses the ${lost}`, async (t) => {
    const { message } = await simulate({ seed: lost, turn: nextTurn, topology: 'api' }, async (sim) => {
      const { client, context, faultTarget } = sim
      /** Sends a request three times at once, and kills the store while the API server waits for it. */
      const compete = async (request) => {
        const injection = await inject(faultTarget, parseFault(fault), { id: context.ids.suffix(), random: context.random })
        const outcomes = Promise.all([1, 2, 3].map(() => request().then(() => 'ok', reasonOf)))
        await sleep(context.clock, 200)
        for (const name of sim.replicas) sim.kill(name)
        await sleep(context.clock, 1)
        await injection.heal()
        return (await outcomes).sort()
      }
      const read = () => client.get(configMaps, 'a', { namespace })
      const patch = (op, path, value) => () => client.patch(configMaps, 'a', 'json', [{ op, path, value }], { namespace })
      await client.create(configMaps, { metadata: { name: 'opens-the-session', namespace } })
      const object = { metadata: { name: 'a', namespace, finalizers: ['a.test/x'] }, data: { n: '0' } }
      t.strictSame(await compete(() => client.create(configMaps, object)), ['AlreadyExists', 'AlreadyExists', 'ok'])
      const seen = await read()
      t.strictSame(await compete(() => client.update(configMaps, { ...seen, data: { n: '1' } })), ['Conflict', 'Conflict', 'ok'])
      await read()
      t.strictSame(await compete(patch('add', '/metadata/finalizers/-', 'a.test/y')), ['ok', 'ok', 'ok'])
      t.equal((await read()).metadata.finalizers.length, 4, 'each patch is applied once')
      await client.delete(configMaps, 'a', { namespace })
      await read()
      t.strictSame(await compete(patch('replace', '/metadata/finalizers', [])), ['NotFound', 'NotFound', 'ok'])
    })
    t.equal(message, '')
  })
