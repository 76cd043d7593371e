/**
 * A small scenario for trying all orders of it: two controllers that each add one to the same number. Each reads it and writes it back
 * on the condition that nobody wrote meanwhile; who is refused reads again. Whoever comes first, the number is two in the end.
 */
import type { ConfigMap } from '../../api/types/core-v1.js'
import { configMaps } from '../../client/resources.js'
import type { OwnController } from '../own-controller.js'
import { type OwnScenario, ownScenario } from '../own-scenario.js'
import type { Scenario } from './scenario.js'

const namespace = 'default'
const adders = ['adder-a', 'adder-b'] as const

const adder = (name: string): OwnController => ({
  watches: configMaps,
  async reconcile(client, request) {
    if (request.name !== 'number') return
    const number = await client.get(configMaps, 'number', { namespace })
    if (number.data?.[name]) return
    // Its resourceVersion is in it: the update is refused when somebody else was faster.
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
  async play({ client, until }) {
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

export const race: Scenario = {
  ...ownScenario(own, 'race'),
  name: 'race',
  description: 'two controllers increment one counter; supports --strategy exhaustive',
}
