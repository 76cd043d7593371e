/** The Endpoints controller loses the response to a write, and the pods change back before its cache shows that write. Times are virtual. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { podOf, tools } from '../../support/simulated-cluster.js'

setMaxListeners(0)
const requests = { actor: ['endpoints-controller'], resource: ['endpoints'] }
const lagMs = 2_000
const faults = [
  { type: 'view-lagging', requests, lagMs },
  { type: 'api-response-lost', requests: { ...requests, verb: ['update'] } },
]

t.test('the Endpoints list the pod again', async (t) => {
  const listed: string[][] = []
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 1, replicas: 1 }, async (hand) => {
    const { client, create, get } = tools(hand)
    const { clock, random } = hand.context
    const label = (app) => client.patch(api.pods, 'web', 'merge', { metadata: { labels: { app } } }, { namespace: 'default' })
    const record = async () => {
      const { subsets = [] } = await get(api.endpoints, 'web')
      listed.push(subsets.flatMap(({ addresses }) => addresses).map(({ targetRef }) => targetRef.name))
    }
    await hand.settled()
    await create(api.pods, { ...podOf('web'), metadata: { name: 'web', labels: { app: 'web' } } })
    await create(api.services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
    await hand.settled()
    for (const fault of faults) await inject(hand.faultTarget, parseFault(fault), { id: fault.type, random })
    await label('other')
    await sleep(clock, lagMs / 10)
    await record()
    await label('web')
    await sleep(clock, 5 * lagMs)
    await record()
  })
  t.equal(message, '')
  t.strictSame(listed, [[], ['web']])
})
