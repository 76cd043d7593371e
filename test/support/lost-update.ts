/** A small scenario on a real store and API server: two tellers overwrite each other's deposit. */

import { mustHold } from '../../src/cluster/sim/scenarios/scenario.js'
import { createClient } from '../../src/kubernetes/client/client.js'
import { configMaps } from '../../src/kubernetes/client/resources.js'
import { createActorTransport } from '../../src/kubernetes/client/transport-actor.js'

const options = { namespace: 'default' }

function teller(context) {
  const client = createClient({ transport: createActorTransport(context), clock: context.clock, userAgent: context.self.name })
  const deposit = async ({ amount }) => {
    const { data } = await client.get(configMaps, 'account', options)
    await client.update(configMaps, account(Number(data.balance) + amount), options)
    return {}
  }
  return { calls: { deposit } }
}

const account = (balance) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'account', ...options },
  data: { balance: `${balance}` },
})

export const lostUpdate = {
  name: 'lost-update',
  description: '',
  topology: 'api',
  replicas: 1,
  nodes: 0,
  async run({ client, context, join, violated }) {
    const balance = async () => (await client.get(configMaps, 'account', options)).data.balance
    await client.create(configMaps, account(0))
    for (const name of ['ann', 'ben']) await join(name, { role: 'cluster', init: teller })
    await new Promise((resolve) => context.clock.after(10, resolve))
    await Promise.all(['ann', 'ben'].map((name) => context.actor(name).call('deposit', { amount: 5 })))
    const violations = (await balance()) === '10' ? [] : [{ invariant: 'NoLostUpdate', objects: [], message: 'a deposit is missing' }]
    for (const violation of violations) violated(violation)
    await new Promise((resolve) => context.clock.after(1, resolve))
    mustHold(violations)
  },
}
