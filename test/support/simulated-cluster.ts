/** Runs controller scenarios against a full cluster in virtual time. The scenarios use the API and run in sequence on one cluster. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import type { ComponentSettings } from '../../src/cluster/config/options.js'
import type { ScenarioContext } from '../../src/cluster/sim/scenario-context.js'
import { simulate } from '../../src/cluster/sim/simulation.js'
import { type ApiObject, type ResourceType, serviceAccounts } from '../../src/kubernetes/client/resources.js'
import type { Loose } from './resource-harness.js'
import { testedVersion } from './version.js'

/** Returns common helpers for scenarios. Objects are untyped, as in YAML, and are in the `default` namespace. */
export function tools(hand: ScenarioContext) {
  const { client } = hand
  const namespace = 'default'
  const inIts = (resource: ResourceType) => (resource.namespaced ? { namespace } : {})
  const create = (resource: ResourceType, object: Loose) =>
    client.create<ApiObject>(resource, {
      apiVersion: resource.group === '' ? resource.version : `${resource.group}/${resource.version}`,
      kind: resource.kind,
      ...object,
      metadata: { ...inIts(resource), ...object.metadata },
    }) as Promise<Loose>
  const get = (resource: ResourceType, name: string) => client.get(resource, name, inIts(resource)) as Promise<Loose>
  const remove = (resource: ResourceType, name: string) => client.delete(resource, name, inIts(resource))
  /** Resolves with the object once `check` holds for it. */
  const settled = async (resource: ResourceType, name: string, what: string, check: (object: Loose) => boolean): Promise<Loose> => {
    let last: Loose
    await hand.until(`${resource.kind} ${name}: ${what}`, async () => check((last = await get(resource, name))))
    return last
  }
  const gone = (resource: ResourceType, name: string) =>
    hand.until(`${resource.kind} ${name}: gone`, () =>
      get(resource, name).then(
        () => false,
        (error) => error.code === 'NotFound' || error.status?.code === 404,
      ),
    )
  /** Resolves with the error message of a rejected request. */
  const refused = (promise: Promise<unknown>): Promise<string> =>
    promise.then(
      () => 'was let through',
      (error: Error) => error.message,
    )
  return { hand, client, create, get, remove, settled, gone, refused }
}
export type Tools = ReturnType<typeof tools>

/** Runs the scenarios on one cluster with one store replica and `nodes` nodes. Throws if a scenario fails or does not finish. */
export async function playScenarios(
  seed: string,
  scenarios: readonly ((given: Tools) => Promise<void>)[],
  nodes = 1,
  components?: ComponentSettings,
): Promise<void> {
  // All simulated actors share one thread, and each may add any number of listeners to its signals.
  setMaxListeners(0)
  const { outcome, message } = await simulate(
    { seed, turn: nextTurn, nodes, replicas: 1, components, kubernetesVersion: testedVersion },
    async (hand) => {
      await hand.until('the service account', async () =>
        Boolean(await hand.client.get(serviceAccounts, 'default', { namespace: 'default' })),
      )
      for (const scenario of scenarios) await scenario(tools(hand))
    },
  )
  if (outcome !== 'passed') throw new Error(`seed ${seed}: ${message}`)
}

export const podOf = (name: string, container: Loose = {}, spec: Loose = {}): Loose => ({
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'pause', ...container }], terminationGracePeriodSeconds: 0, ...spec },
})

type Test = typeof import('tap').t

/** Runs the tests, keyed by title, in sequence on one cluster. */
export async function playTests(
  t: Pick<Test, 'test'>,
  seed: string,
  tests: Readonly<Record<string, (t: Test, given: Tools) => Promise<void>>>,
  nodes = 1,
  components?: ComponentSettings,
): Promise<void> {
  await playScenarios(
    seed,
    Object.entries(tests).map(
      ([title, run]) =>
        async (given) =>
          void (await t.test(title, async (t) => run(t as unknown as Test, given))),
    ),
    nodes,
    components,
  )
}
