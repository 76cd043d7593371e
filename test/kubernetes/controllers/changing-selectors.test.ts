/**
 * A controller sees the pods of an owner that appears while it is listing the pods of another. That list is made slow, and the
 * owner reuses a selector that none had when it began. All times are virtual.
 *
 * Guards against: interest-narrows
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { podOf, type Tools, tools } from '../../support/simulated-cluster.js'

setMaxListeners(0)
const namespace = 'default'
const listDelayMs = 2_000
/** Later versions count terminating pods in a ReplicaSet's status, which wakes the Deployment controller without the pod's event. */
const version = '1.34'

const pod = (name: string, app: string, metadata: object = {}): object => ({
  ...podOf(name),
  metadata: { name, labels: { app }, ...metadata },
})
const workload = (app: string, spec: object = {}, podSpec: object = {}): object => ({
  metadata: { name: app },
  spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: podOf(app, {}, podSpec).spec }, ...spec },
})

/** Resolves with the scenario's result, or with the message of a failed run. */
async function run(scenario: (given: Tools) => Promise<unknown>, mutants: string[] = [], kubernetesVersion?: string): Promise<unknown> {
  let result: unknown
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 1, replicas: 1, mutants, kubernetesVersion }, async (hand) => {
    await hand.settled()
    result = await scenario(tools(hand))
  })
  return message || result
}

/** Runs `first`, which makes a controller list pods, and then `second` while that list is delayed. Resolves when all is settled. */
async function duringList({ hand }: Tools, first: () => Promise<unknown>, second: () => Promise<unknown>): Promise<void> {
  const { context, faultTarget } = hand
  await hand.settled()
  const latency = { type: 'api-latency', requests: { verb: ['list'], resource: ['pods'] }, delayMs: listDelayMs }
  await inject(faultTarget, parseFault(latency), { id: 'slow-lists', random: context.random })
  await first()
  await sleep(context.clock, listDelayMs / 4)
  await second()
  await hand.settled()
}

async function podsOf({ client }: Tools, app: string): Promise<api.ApiObject[]> {
  return (await client.list(api.pods, { namespace, labelSelector: `app=${app}` })).items
}

/** Resolves with the pods in each Service's EndpointSlices and in its Endpoints. */
async function changeSelectorsInTurn(given: Tools): Promise<object> {
  const { client, create, get } = given
  const select = (name: string, app: string) => client.patch(api.services, name, 'merge', { spec: { selector: { app } } }, { namespace })
  const backendsOf = async (name: string): Promise<string[][]> => {
    const { items } = await client.list(api.endpointSlices, { namespace, labelSelector: `kubernetes.io/service-name=${name}` })
    const { subsets = [] } = await get(api.endpoints, name)
    const lists = [items.flatMap(({ endpoints }) => endpoints ?? []), subsets.flatMap(({ addresses }) => addresses)]
    return lists.map((list) => list.map(({ targetRef }) => targetRef.name))
  }
  for (const app of ['blue', 'green', 'red']) await create(api.pods, pod(app, app))
  await create(api.services, { metadata: { name: 'preview' }, spec: { selector: { app: 'green' }, ports: [{ port: 80 }] } })
  await create(api.services, { metadata: { name: 'live' }, spec: { selector: { app: 'blue' }, ports: [{ port: 80 }] } })
  await duringList(
    given,
    () => select('preview', 'red'),
    () => select('live', 'green'),
  )
  await create(api.pods, pod('green-later', 'green'))
  await given.hand.settled()
  return { preview: await backendsOf('preview'), live: await backendsOf('live') }
}

/** Resolves with the name and the owner of each pod that the ReplicaSet `web` selects, after an orphan was added. */
async function adoptLaterOrphan(given: Tools): Promise<unknown> {
  const { hand, create, remove } = given
  for (const app of ['keep', 'web']) await create(api.replicaSets, workload(app, { replicas: 0 }))
  await hand.settled()
  await remove(api.replicaSets, 'web')
  await duringList(
    given,
    () => create(api.replicaSets, workload('other', { replicas: 0 })),
    () => create(api.replicaSets, workload('web', { replicas: 0 })),
  )
  // The ReplicaSet deletes what it adopts, so a finalizer keeps the pod.
  await create(api.pods, pod('orphan', 'web', { finalizers: ['example.com/hold'] }))
  await hand.settled()
  return (await podsOf(given, 'web')).map(({ metadata }) => [metadata.name, metadata.ownerReferences?.[0].name])
}

/** Resolves with the state of the pods of the Deployment `web`: while an old pod holds up its rollout, and after that pod has gone. */
async function recreateAfterOldPod(given: Tools): Promise<unknown> {
  const { hand, client, create } = given
  const recreate = { strategy: { type: 'Recreate', rollingUpdate: null } }
  const change = (spec: object) => client.patch(api.deployments, 'web', 'merge', { spec }, { namespace })
  const states = async (): Promise<string[]> =>
    (await podsOf(given, 'web')).map(({ metadata, status }) => (metadata.deletionTimestamp ? 'Terminating' : status.phase))
  // The node does not exist, so nothing ends the terminating pod.
  await create(api.deployments, workload('web', recreate, { nodeName: 'absent', terminationGracePeriodSeconds: 600 }))
  await hand.settled()
  const [old] = await podsOf(given, 'web')
  await change({ strategy: { type: 'RollingUpdate' } })
  await duringList(
    given,
    () => create(api.deployments, workload('other', { ...recreate, replicas: 0 })),
    () => change({ ...recreate, template: { spec: { nodeName: null } } }),
  )
  const waiting = await states()
  await client.delete(api.pods, old.metadata.name, { namespace, gracePeriodSeconds: 0 })
  await hand.settled()
  return [waiting, await states()]
}

/** Resolves with the number of pods of the Deployment `web` after the old pod that its rollout waited for was given another's label. */
async function relabelOldPod(given: Tools): Promise<number> {
  const { hand, client, create } = given
  const recreate = { strategy: { type: 'Recreate' } }
  await create(api.deployments, workload('other', { ...recreate, replicas: 0 }))
  await create(api.deployments, workload('web', recreate, { nodeName: 'absent', terminationGracePeriodSeconds: 600 }))
  await hand.settled()
  const [old] = await podsOf(given, 'web')
  await client.patch(api.deployments, 'web', 'merge', { spec: { template: { spec: { nodeName: null } } } }, { namespace })
  await hand.settled()
  await client.patch(api.pods, old.metadata.name, 'merge', { metadata: { labels: { app: 'other' } } }, { namespace })
  await hand.settled()
  return (await podsOf(given, 'web')).length
}

t.test('two Services that change their selectors in turn get the right endpoints', async (t) => {
  const preview = [['red'], ['red']]
  const green = ['green', 'green-later']
  t.strictSame(await run(changeSelectorsInTurn), { preview, live: [green, green] })
  t.strictSame(await run(changeSelectorsInTurn, ['interest-narrows']), { preview, live: [['green'], ['green']] }, 'the bug loses a pod')
})

t.test('a ReplicaSet adopts an orphan', async (t) => {
  t.strictSame(await run(adoptLaterOrphan), [['orphan', 'web']])
  t.strictSame(await run(adoptLaterOrphan, ['interest-narrows']), [['orphan', undefined]], 'the bug hides the orphan')
})

t.test('a Recreate Deployment waits for its old pod, and goes on when that has gone', async (t) => {
  t.strictSame(await run(recreateAfterOldPod, [], version), [['Terminating'], ['Running']])
  t.strictSame(await run(recreateAfterOldPod, ['interest-narrows'], version), [['Terminating'], []], 'the bug stalls the rollout')
})

t.test('a Recreate Deployment stops waiting for a relabelled pod, although that stays cached for another Deployment', async (t) => {
  t.equal(await run(relabelOldPod, [], version), 1)
})
