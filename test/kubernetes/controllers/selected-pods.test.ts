/** Controllers cache only the pods that their objects own, select or may adopt. They still adopt, release and count the right ones. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'

const namespace = 'default'
const labelled = (name, app, metadata = {}) => ({ ...podOf(name), metadata: { name, labels: { app }, ...metadata } })
const workload = (app, spec = {}, podSpec = {}) => ({
  metadata: { name: app },
  spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: podOf(app, {}, podSpec).spec }, ...spec },
})
const quiet = (hand) => sleep(hand.context.clock, 5_000)
const podsOf = async (client, app) => (await client.list(api.pods, { namespace, labelSelector: `app=${app}` })).items
const relabel = (client, name, app) => client.patch(api.pods, name, 'merge', { metadata: { labels: { app } } }, { namespace })
/** The number of pods in the cache of the named controller. */
const cached = async (hand, name) =>
  (await hand.supervisor.incarnation(`${name}-controller`).inspect()).caches.find(({ resource }) => resource === 'pods').objects

await playTests(t, 'selected pods', {
  "a controller caches its own pods, and no other workload's": async (t, { hand, create }) => {
    for (let i = 0; i < 5; i++) await create(api.pods, labelled(`bare-${i}`, 'bare'))
    // It has the label that the Deployment and the Service select, but in another namespace.
    await create(api.pods, labelled('elsewhere', 'web', { namespace: 'kube-system' }))
    await create(api.deployments, workload('web', { replicas: 3 }))
    await create(api.statefulSets, workload('db', { replicas: 2 }))
    await create(api.daemonSets, workload('agent'))
    await create(api.jobs, workload('once', { selector: undefined }, { restartPolicy: 'Never' }))
    await create(api.services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
    await quiet(hand)
    const expected = { deployment: 0, replicaset: 3, statefulset: 2, daemonset: 1, job: 1, endpoints: 3, endpointslice: 3 }
    for (const [name, count] of Object.entries(expected)) t.equal(await cached(hand, name), count, name)
  },
  'a running controller adopts an older orphan before it creates a pod': async (t, { hand, client, create }) => {
    for (const [resource, app, spec, podSpec] of [
      [api.replicaSets, 'set'],
      [api.statefulSets, 'member'],
      [api.daemonSets, 'daemon'],
      [api.jobs, 'task', { manualSelector: true }, { restartPolicy: 'Never' }],
    ]) {
      await create(api.pods, labelled(`${app}-0`, app))
      await quiet(hand)
      const { resourceVersion } = await client.list(api.pods, { namespace })
      await create(resource, workload(app, spec, podSpec))
      const first = await client.watch(api.pods, { namespace, labelSelector: `app=${app}`, resourceVersion })
      for await (const { type, object } of first) {
        t.same([type, object.metadata.name, object.metadata.ownerReferences?.[0].kind], ['MODIFIED', `${app}-0`, resource.kind])
        break
      }
    }
  },
  'a relabelled pod is released and replaced, and another owner adopts it': async (t, { hand, client, create, get }) => {
    await create(api.replicaSets, workload('left'))
    await quiet(hand)
    const [{ metadata }] = await podsOf(client, 'left')
    await relabel(client, metadata.name, 'right')
    await quiet(hand)
    t.equal((await podsOf(client, 'left')).length, 1)
    t.notOk((await get(api.pods, metadata.name)).metadata.ownerReferences)
    await create(api.replicaSets, workload('right'))
    await quiet(hand)
    t.same(
      (await podsOf(client, 'right')).map((pod) => [pod.metadata.name, pod.metadata.ownerReferences[0].name]),
      [[metadata.name, 'right']],
    )
  },
  "endpoints follow a Service's new selector, and pods that enter and leave it": async (t, { hand, client, get }) => {
    // Returns the backends in the EndpointSlices and in the Endpoints. Each digit is a pod: '02' means bare-0 and bare-2.
    const backends = async () => {
      await quiet(hand)
      const { items } = await client.list(api.endpointSlices, { namespace, labelSelector: 'kubernetes.io/service-name=web' })
      const lists = [items.flatMap(({ endpoints }) => endpoints), (await get(api.endpoints, 'web')).subsets[0].addresses]
      return lists.map((list) =>
        list
          .map(({ targetRef }) => targetRef.name.slice(-1))
          .sort()
          .join(''),
      )
    }
    await client.patch(api.services, 'web', 'merge', { spec: { selector: { app: 'bare' } } }, { namespace })
    t.same(await backends(), ['01234', '01234'])
    t.equal(await cached(hand, 'endpointslice'), 3 + 5, 'the pods of the old selector stay cached')
    await relabel(client, 'bare-1', 'gone')
    t.same(await backends(), ['0234', '0234'])
    await relabel(client, 'bare-1', 'bare')
    t.same(await backends(), ['01234', '01234'])
  },
  'a Recreate rollout goes on when the pod that it waits for is relabelled': async (t, { hand, client, create }) => {
    // The node does not exist, so nothing ends the terminating pod.
    const podSpec = { nodeName: 'absent', terminationGracePeriodSeconds: 600 }
    await create(api.deployments, workload('again', { strategy: { type: 'Recreate' } }, podSpec))
    await quiet(hand)
    await client.patch(api.deployments, 'again', 'merge', { spec: { template: { spec: { nodeName: null } } } }, { namespace })
    await quiet(hand)
    const [old, ...others] = await podsOf(client, 'again')
    t.ok(old.metadata.deletionTimestamp)
    t.same(others, [], 'the rollout waits')
    await relabel(client, old.metadata.name, 'aside')
    await quiet(hand)
    t.equal((await podsOf(client, 'again')).length, 1)
  },
  'a tracking finalizer is removed from a pod that no Job selects': async (t, { hand, create, get }) => {
    await create(api.pods, labelled('tracked', 'nobody', { finalizers: ['batch.kubernetes.io/job-tracking'] }))
    await quiet(hand)
    t.notOk((await get(api.pods, 'tracked')).metadata.finalizers)
  },
  'a controller with more than 500 pods lists them for one new selector, and then no more': async (t, { hand, create }) => {
    const select = async (app) => {
      await create(api.services, { metadata: { name: app }, spec: { selector: { app }, ports: [{ port: 80 }] } })
      await quiet(hand)
      const { caches } = await hand.supervisor.incarnation('endpointslice-controller').inspect()
      return caches.find(({ resource }) => resource === 'pods').listsAsked
    }
    // No scheduler has this name, so the pods stay Pending.
    for (let i = 0; i <= 500; i++)
      await create(api.pods, { ...labelled(`many-${i}`, 'many'), spec: podOf('', {}, { schedulerName: 'none' }).spec })
    const lists = await select('many')
    t.same([await select('second'), await select('third'), await select('fourth')], [lists + 1, lists + 1, lists + 1])
  },
})
