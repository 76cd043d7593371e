/** From a KubeSchedulerConfiguration file to scheduling decisions: plugin sets, plugin arguments and extenders. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { readSchedulerConfiguration } from '../../../src/cluster/config/scheduler-configuration.js'
import { dialHost } from '../../../src/kubernetes/node/network/drivers/dial.js'
import { postToExtender } from '../../../src/kubernetes/scheduler/drivers/extender-http.js'
import { pluginCatalog } from '../../../src/kubernetes/scheduler/plugins/catalog.js'
import { createSchedulerHarness, kubelets, node, pod } from './harness.js'
import { at, harnessFor, hostKey, zoneKey } from './plugin-harness.js'

const withGpu = { containers: [{ name: 'c', image: 'i', resources: { limits: { 'a.io/gpu': '1' } } }] }
const header = { apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration' }
const read = (fields) => readSchedulerConfiguration('config.yaml', JSON.stringify({ ...header, ...fields }), Object.keys(pluginCatalog))
const withArgs = (name, args) => ({ profiles: [{ pluginConfig: [{ name, args }] }] })
const extender = (fields) => ({ extenders: [{ urlPrefix: 'http://127.0.0.1', nodeCacheCapable: true, ...fields }] })

/** Schedules one pod. Node `busy` has 2 of 4 CPUs requested and `idle` has 1. Returns the node, or why there is none. */
async function place(fields, spec = {}, respond?) {
  const harness = createSchedulerHarness('configuration')
  kubelets(harness)
  for (const [name, cpu] of [
    ['busy', '2'],
    ['idle', '1'],
  ]) {
    await harness.addNode(name)
    await harness.addPod(`on-${name}`, { nodeName: name, cpu })
  }
  const scheduler = harness.schedule({
    config: read(fields),
    ports: { postToExtender: async (_config, _verb, body) => respond(body, harness) },
  })
  await harness.addPod('p', spec)
  await harness.run(5000)
  scheduler.check()
  harness.stop()
  return harness.nodeOf('p') ?? harness.pod('p')?.status.conditions[0].message
}

t.test('plugins are enabled per extension point', async (t) => {
  const profile = (plugins) => ({ profiles: [{ plugins }] })
  const disabled = [{ name: 'NodeResourcesFit' }]
  t.match(await place(profile({ score: { disabled } }), { cpu: '9' }), /Insufficient cpu/)
  t.match(await place(profile({ filter: { disabled } }), { cpu: '9' }), /^(busy|idle)$/)
  const only = { disabled: [{ name: '*' }], enabled: [{ name: 'PrioritySort' }, { name: 'DefaultBinder' }] }
  t.equal(await place(profile({ multiPoint: only, score: { enabled: disabled } }), { nodeSelector: { no: 'node' } }), 'idle')
})

t.test('plugin arguments', async (t) => {
  t.equal(await place({}), 'idle')
  t.equal(await place(withArgs('NodeResourcesFit', { scoringStrategy: { type: 'MostAllocated' } })), 'busy')
  t.equal(await place(withArgs('NodeResourcesFit', { ignoredResourceGroups: ['a.io'] }), withGpu), 'idle')
  const nodeSelectorTerms = [{ matchExpressions: [{ key: hostKey, operator: 'In', values: ['busy'] }] }]
  t.equal(
    await place(withArgs('NodeAffinity', { addedAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } })),
    'busy',
  )

  const labels = { app: 'web' }
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: hostKey, labelSelector: { matchLabels: labels } }] }
  const plugin = (name, args) =>
    harnessFor(
      name,
      [node('a', { zone: 'x' }), node('b', { zone: 'y' })],
      [at('old', 'a', { cpu: '2', labels, affinity: { podAffinity } })],
      {
        args: read(withArgs(name, args)).profiles[0].args,
        services: () => [{ spec: { selector: labels } }],
      },
    )
  const web = pod('p', { cpu: '1', labels })
  const shape = [
    { utilization: 0, score: 0 },
    { utilization: 50, score: 10 },
    { utilization: 100, score: 6 },
  ]
  const scoringStrategy = { type: 'RequestedToCapacityRatio', resources: [{ name: 'cpu' }], requestedToCapacityRatio: { shape } }
  t.strictSame(plugin('NodeResourcesFit', { scoringStrategy }).score(web), { a: 80, b: 50 })
  t.strictSame(plugin('InterPodAffinity', {}).score(web), { a: 100, b: 0 })
  t.equal(plugin('InterPodAffinity', { hardPodAffinityWeight: 0 }).score(web), undefined)
  t.equal(plugin('NodeResourcesBalancedAllocation', { resources: [{ name: 'memory' }] }).score(web), undefined)
  const spread = (topologyKey) =>
    plugin('PodTopologySpread', {
      defaultingType: 'List',
      defaultConstraints: [{ maxSkew: 1, topologyKey, whenUnsatisfiable: 'DoNotSchedule' }],
    }).filter(web)
  t.match(spread(zoneKey), { a: /topology spread/, b: 'fits' })
  t.match(spread('constructor'), { b: /missing required label/ })
})

t.test('an invalid configuration names the field', async (t) => {
  for (const [fields, message] of [
    [withArgs('NodeResourcesFit', { scoringStrategy: { type: 'Packed' } }), /pluginConfig\[0\].args.scoringStrategy.type: unsupported/],
    [withArgs('constructor', {}), /name: unsupported value "constructor"/],
    [withArgs('InterPodAffinity', { hardPodAffinityWeight: 101 }), /between 0 and 100/],
    [{ profiles: [{}, {}] }, /duplicate value "default-scheduler"/],
    [{ profiles: [{ plugins: { multiPoint: { disabled: [{ name: '*' }] } } }] }, /PrioritySort must be enabled/],
    [extender({ prioritizeVerb: 'score' }), /positive weight/],
    [extender({ urlPrefix: 'localhost:80' }), /http or https URL/],
    [extender({ tlsConfig: { caData: btoa('text') } }), /not in PEM format/],
  ])
    t.throws(() => read(fields), { code: 'FileUnusable', message })
})

t.test('extenders filter and score', async (t) => {
  const filter = (more = {}) => extender({ filterVerb: 'filter', ...more })
  const onlyBusy = () => ({ nodenames: ['busy'] })
  t.equal(await place(filter(), {}, onlyBusy), 'busy')
  t.equal(
    await place(filter({ nodeCacheCapable: false }), {}, ({ Nodes }) => ({
      Nodes: { items: Nodes.items.filter((one) => one.metadata.name === 'busy') },
    })),
    'busy',
  )
  t.match(await place(filter(), {}, () => ({ FailedNodes: { busy: 'no GPU', idle: 'no GPU' } })), /^0\/2 nodes are available: 2 no GPU/)
  t.match(await place(filter(), {}, () => ({ NodeNames: ['other'] })), /not found in the input node list/)
  t.equal(await place(filter(), {}, () => ({ Error: 'broken' })), 'broken')
  t.equal(await place(filter({ ignorable: true }), {}, () => ({ Error: 'broken' })), 'idle')
  const gpu = filter({ managedResources: [{ name: 'a.io/gpu', ignoredByScheduler: true }] })
  t.equal(await place(gpu, {}, onlyBusy), 'idle')
  t.equal(await place(gpu, withGpu, onlyBusy), 'busy')
  t.equal(await place(extender({ prioritizeVerb: 'score', weight: 1 }), {}, () => [{ Host: 'busy', Score: 10 }]), 'busy')
  const fillsUp = async (_body, harness) => {
    await harness.addPod('late', { nodeName: 'idle', cpu: '3' })
    await new Promise((resolve) => harness.clock.after(1000, resolve))
    return { NodeNames: ['busy', 'idle'] }
  }
  t.equal(await place(filter(), { cpu: '1' }, fillsUp), 'busy', 'a node that fills up during the call is not used')
})

t.test('extenders choose victims and bind', async (t) => {
  for (const name of ['busy', 'idle']) {
    const respond = (body) => ({ NodeNameToMetaVictims: { [name]: body.NodeNameToMetaVictims[name] } })
    t.equal(await place(extender({ preemptVerb: 'preempt' }), { cpu: '4', priority: 9 }, respond), name)
  }
  t.equal(await place(extender({ bindVerb: 'bind' }), {}, ({ PodName, Node }) => ({ Error: `${PodName} to ${Node}` })), 'p to idle')
})

t.test('the HTTP transport', async (t) => {
  const server = createServer(async (request, response) => {
    if (request.url === '/x/echo') response.end(JSON.stringify(await json(request)))
    else if (request.url !== '/x/hang') response.writeHead(500).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const config = (httpTimeout) => read(extender({ urlPrefix: `http://127.0.0.1:${server.address().port}/x/`, httpTimeout })).extenders[0]
  t.strictSame(await postToExtender(dialHost, config('1m'), 'echo', { a: 1 }), { a: 1 })
  await t.rejects(postToExtender(dialHost, config('1m'), 'filter', {}), /failed filter with extender at URL .*, code 500/)
  await t.rejects(postToExtender(dialHost, config('50ms'), 'hang', {}), /no response within 50 ms/)
})
