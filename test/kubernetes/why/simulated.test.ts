/** The causes that the controllers, the scheduler, kubelets and a user's controller record, on one simulated cluster. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { ownControllerActor } from '../../../src/cluster/sim/own-controller.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import {
  configMaps,
  deployments,
  endpointSlices,
  endpoints,
  nodes,
  pods,
  resourceType,
  secrets,
  serviceAccounts,
  services,
} from '../../../src/kubernetes/client/resources.js'
import { explanationLines } from '../../../src/kubernetes/why/format.js'
import { podOf, tools } from '../../support/simulated-cluster.js'

setMaxListeners(0)
t.setTimeout(300_000)
const namespace = 'default'
const priorityClasses = resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const user = 'scenario (system:admin)'

/** Copies the ConfigMap "source" to a Secret. Its first attempt fails. */
let attempts = 0
const copier = {
  watches: configMaps,
  async reconcile(client, { name }, cache) {
    if (name !== 'source' || !cache.get(configMaps, name, namespace)) return
    if (++attempts === 1) throw new Error('not yet')
    await client.create(secrets, { metadata: { name: 'copy', namespace }, stringData: { password: 'hunter2' } })
  },
}

const own = [ownControllerActor('copier', copier, () => (run) => run())]
const { message } = await simulate({ seed: process.env.TROUPE_SEED ?? '1', turn: nextTurn, nodes: 2, replicas: 1, own }, async (sim) => {
  const { client, create, remove, gone, settled, refused } = tools(sim)
  /** Generated suffixes and the scheduler's choice of node are masked. */
  const why = async (object, options) =>
    explanationLines(await sim.why(object, options)).map(({ who, what }) =>
      `${who}: ${what}`.replace(/web-\w+(-\w+)?/g, (_, pod) => (pod ? 'web-*-*' : 'web-*')).replace(/node-\d/g, 'node-*'),
    )
  const seen = new Set()
  /** Waits until the Deployment has exactly one pod, which is new and running. */
  const nextPod = async () => {
    let items = []
    await sim.until('a new pod runs', async () => {
      ;({ items } = await client.list(pods, { namespace, labelSelector: 'app=web' }))
      return items.length === 1 && items[0].status.phase === 'Running' && !seen.has(items[0].metadata.name)
    })
    seen.add(items[0].metadata.name)
    return { name: items[0].metadata.name, node: items[0].spec.nodeName }
  }
  await settled(serviceAccounts, 'default', 'exists', () => true)
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'web:1' }] } }
  await create(deployments, { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } })
  let pod = await nextPod()
  const replacement = 'replicaset-controller: created Pod web-*-*: 0 of 1 replicas existed'

  await t.test("the echo of a controller's own write does not hide a change that came before it", async (t) => {
    await create(pods, { ...podOf('backend'), metadata: { name: 'backend', labels: { app: 'backend' } } })
    await settled(pods, 'backend', 'runs', ({ status }) => status.phase === 'Running')
    const requests = { actor: ['endpoint*'], resource: ['endpoints', 'endpointslices'] }
    await sim.faultTarget.faults.fault('apiserver', { id: 'lag', layer: 'api', type: 'lagging', requests, lagMs: 2_000, scope: 'allowed' })
    await create(services, { metadata: { name: 'backend' }, spec: { selector: { app: 'backend' }, ports: [{ port: 80 }] } })
    const slice = async () => (await client.list(endpointSlices, { labelSelector: 'kubernetes.io/service-name=backend' })).items[0]
    await settled(endpoints, 'backend', 'has the pod', ({ subsets }) => Boolean(subsets))
    await sim.until('the slice exists', async () => Boolean(await slice()))
    await client.patch(pods, 'backend', 'merge', { metadata: { labels: { app: 'other' } } }, { namespace })
    await settled(endpoints, 'backend', 'is empty', ({ subsets }) => !subsets)
    await sim.until('the slice is empty', async () => !(await slice())?.endpoints?.length)
    const relabelled = `${user}: patched Pod backend: metadata.labels.app`
    t.equal((await why('ep/backend', { field: 'subsets' }))[0], relabelled)
    t.equal((await why(`endpointslice/${(await slice()).metadata.name}`, { field: 'endpoints' }))[0], relabelled)
    await sim.faultTarget.faults.heal('apiserver', 'lag')
    await remove(pods, 'backend')
    await gone(pods, 'backend')
  })

  await t.test('a rollout', async (t) => {
    const old = pod
    await client.patch(deployments, 'web', 'json', [{ op: 'add', path: '/spec/template/spec/containers/0/image', value: 'web:2' }], {
      namespace,
    })
    pod = await nextPod()
    const patched = `${user}: patched Deployment web: spec.template.spec.containers[0].image`
    t.match(await why(`po/${pod.name}`), [
      patched,
      'deployment-controller: created ReplicaSet web-*',
      replacement,
      'scheduler: bound it to node-*: highest score of 2 nodes',
    ])
    const { steps } = await sim.why(`pod/${pod.name}`)
    t.strictSame(
      steps.map(({ link }) => link),
      [undefined, 'recorded', 'recorded', 'later'],
    )
    t.strictSame(steps[1].read, steps[0].object, 'the version that the controller read')
    const deletion = await why(`pod/${old.name}`)
    t.equal(deletion[0], patched)
    t.strictSame(deletion.slice(-3), [
      'deployment-controller: updated ReplicaSet web-*: spec.replicas=0',
      'replicaset-controller: deleted Pod web-*-*: 1 of 0 replicas existed',
      'kubelet-node-*: removed it: its containers had stopped',
    ])
    t.strictSame(await why('deployments.apps/web', { field: '.spec.template' }), [patched])
    t.strictSame(await why('Deployment/web', { field: 'spec.replicas' }), [`${user}: created Deployment web`])
    t.match(
      (await why(`pod/${pod.name}`, { field: 'status.conditions[Ready].status' })).at(-1),
      /^kubelet-node-\*: patched it: .*\[Ready]=True/,
    )
  })

  await t.test('bad questions', async (t) => {
    t.match(await refused(sim.why('deploy/web', { field: 'spec.replica' })), 'has no field spec.replica')
    t.match(await refused(sim.why('deploy/web', { field: 'spec..replicas' })), 'Invalid field')
    t.match(await refused(sim.why('deploy/web', { resourceVersion: 'x' })), 'must be a whole number')
    t.match(await refused(sim.why('pod/never')), 'Pod default/never does not exist, and the history has no write to it')
    t.match(await refused(sim.why('widget/a')), 'no resource type "widget"')
    t.match(await refused(sim.why('web')), 'Expected TYPE/NAME')
  })

  await t.test('an eviction', async (t) => {
    const { name } = pod
    await client.create(
      pods,
      { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } },
      { namespace, name, subresource: 'eviction' },
    )
    pod = await nextPod()
    t.strictSame((await why(`pod/${pod.name}`)).slice(0, 2), [`${user}: evicted Pod web-*-*`, replacement])
  })

  await t.test('a taint', async (t) => {
    const old = pod
    await client.patch(nodes, old.node, 'merge', { spec: { taints: [{ key: 'broken', effect: 'NoExecute' }] } })
    pod = await nextPod()
    t.strictSame(await why(`pod/${pod.name}`), [
      `${user}: patched Node node-*: spec.taints[0]`,
      'taint-eviction-controller: deleted Pod web-*-*: it did not tolerate a NoExecute taint any longer',
      replacement,
      'scheduler: bound it to node-*: the only node that fit',
    ])
  })

  await t.test('a controller that restarts says so, and does not claim the event that it missed', async (t) => {
    await sim.supervisor.stopChild('replicaset-controller')
    await client.delete(pods, pod.name, { namespace, gracePeriodSeconds: 0 })
    await sim.supervisor.restart('replicaset-controller')
    pod = await nextPod()
    const lines = await why(`pod/${pod.name}`)
    t.match(lines.at(-3), 'replicaset-controller had restarted')
    t.notMatch(lines.join('\n'), 'deleted Pod')
  })

  await t.test('garbage collection', async (t) => {
    await remove(deployments, 'web')
    await gone(pods, pod.name)
    t.strictSame((await why(`pod/${pod.name}`)).slice(0, 3), [
      `${user}: deleted Deployment web`,
      'garbage-collector-controller: deleted ReplicaSet web-*: its owners were gone',
      'garbage-collector-controller: deleted Pod web-*-*: its owners were gone',
    ])
  })

  await t.test('preemption', async (t) => {
    const port = { ports: [{ containerPort: 80, hostPort: 80 }] }
    await create(priorityClasses, { metadata: { name: 'high' }, value: 10 })
    await create(pods, podOf('low', port))
    await settled(pods, 'low', 'bound', ({ spec }) => spec.nodeName)
    await create(pods, podOf('high', port, { priorityClassName: 'high' }))
    await settled(pods, 'high', 'bound', ({ spec }) => spec.nodeName)
    t.strictSame(await why('pod/high', { field: 'spec.nodeName' }), [
      `${user}: created Pod high`,
      'scheduler: deleted Pod low: preempted on node-* by pod default/high, of priority 10',
      'scheduler: bound Pod high to node-*: its nominated node',
    ])
  })

  await t.test("a user's controller, and a Secret", async (t) => {
    await create(configMaps, { metadata: { name: 'source' } })
    await settled(secrets, 'copy', 'exists', () => true)
    t.strictSame(await why('secret/copy'), [`${user}: created ConfigMap source`, 'copier: created Secret copy [retry]'])
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': 'swordfish' }
    await client.patch(secrets, 'copy', 'merge', { metadata: { annotations }, stringData: { password: 'swordfish' } }, { namespace })
    const history = sim.causes.of({ group: '', kind: 'Secret', namespace, name: 'copy' }).records.join('\n')
    t.match(history, 'data.password')
    for (const value of ['hunter2', 'swordfish', btoa('hunter2'), btoa('swordfish')]) t.notOk(history.includes(value), value)
  })
})
t.equal(message, '')
