import type { Cluster } from 'troupe'
import { type ActorContext, defineSystem, simulate, supervisor, sweep, worker } from 'troupe/actors'
import { simulateCluster } from 'troupe/sim'

declare const cluster: Cluster

await cluster.chaos.inject({
  type: 'api-error',
  code: 404,
  requests: { serviceAccount: 'default/operator', verb: 'write' },
  optional: true,
})
// @ts-expect-error The type is misspelled.
await cluster.chaos.inject({ type: 'api-eror', code: 500, requests: {} })
// @ts-expect-error The field is misspelled.
await cluster.chaos.inject({ type: 'api-error', code: 500, request: { verb: 'get' } })
// @ts-expect-error So is this one, in a plan.
cluster.chaos.run({ name: 'p', duration: '1s', steps: [{ fault: { type: 'kill', actor: 'scheduler' } }] })

const { runs } = await simulateCluster({ seeds: 2 }, async ({ clock }) => clock.now())
runs.map(({ value }) => value.getTime())

const counter = ({ storage, expose }: ActorContext<{ count: number; label: string }>) => {
  expose(() => ({ label: 'a' }))
  // @ts-expect-error The count is a number.
  storage.set('count', 'one')
  return { add: (amount: number) => (storage.get('count') ?? 0) + amount }
}
const system = defineSystem({
  root: supervisor({
    group: supervisor({ counter: worker(counter) }),
    plain: worker(({ storage }) => ({ get: () => storage.get<string>('a') })),
  }),
  invariants: {
    typed: ({ counter, plain }) => (counter.count ?? 0) >= 0 && plain['anything'] !== 1,
    // @ts-expect-error The label is text.
    mistyped: ({ counter }) => counter.label === 1,
  },
  async scenario({ actor }) {
    // @ts-expect-error The handler is misspelled.
    actor('counter').cast('ad', 1)
    // @ts-expect-error The amount is a number.
    actor('counter').cast('add', '1')
    actor(String(1)).cast('anything', 1)
    return { sum: await actor('counter').call('add', 1), text: await actor('plain').call('get') }
  },
})
export const sum: number | undefined = (await simulate(system)).value?.sum
export const texts: (string | undefined)[] = (await sweep(system, { seeds: 1 })).values.map((value) => value?.text)
