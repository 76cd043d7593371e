/**
 * A scenario small enough for exhaustive exploration. Two controllers each increment one counter with a read and a conditional update, and
 * retry on conflict. The counter must end at 2 in every interleaving.
 */
import type { ConfigMap } from '../../../kubernetes/api/types/core-v1.js'
import { configMaps } from '../../../kubernetes/client/resources.js'
import type { OwnController } from '../own-controller.js'
import { type OwnScenario, ownScenario } from '../own-scenario.js'
import { withKill } from './checkers.js'
import type { Scenario } from './scenario.js'

const namespace = 'default'
const adders = ['adder-a', 'adder-b'] as const

const adder = (name: string): OwnController => ({
  watches: configMaps,
  async reconcile(client, request) {
    if (request.name !== 'number') return
    const number = await client.get(configMaps, 'number', { namespace })
    if (number.data?.[name]) return
    // The object has its resourceVersion, so the update conflicts if the other controller wrote first.
    await client.update(configMaps, {
      ...number,
      data: { ...number.data, value: String(Number(number.data?.['value']) + 1), [name]: 'added' },
    })
  },
})

const number = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'number', namespace }, data: { value: '0' } } as const

const own: OwnScenario = {
  replicas: 1,
  controllers: Object.fromEntries(adders.map((name) => [name, adder(name)])),
  async run({ client, until }) {
    const get = () => client.get(configMaps, 'number', { namespace })
    await until(
      'the counter exists',
      async () => ((await get().catch(() => undefined)) ?? (await client.create(configMaps, number))) !== undefined,
    )
    await until('both controllers have incremented the counter', async () => {
      const { data } = await get()
      return adders.every((name) => data?.[name] !== undefined)
    })
  },
  finally: (objects) =>
    objects
      .filter(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'number')
      .flatMap((object) => {
        const value = (object as unknown as ConfigMap).data?.['value']
        return value === '2' ? [] : [`the counter is ${value} after two increments`]
      }),
}

const plain = ownScenario(own, 'race')

export const race: Scenario = {
  ...plain,
  name: 'race',
  description: 'two controllers increment one counter; supports --strategy exhaustive',
  run: (sim, options) => plain.run(sim, withKill(options, adders[0], 5)),
}
