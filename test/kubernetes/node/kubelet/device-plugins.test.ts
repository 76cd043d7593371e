/** The device manager of one kubelet in virtual time, with a scripted plugin. oci/device-plugins.test.ts covers sockets and containers. */
import { PassThrough } from 'node:stream'
import t, { type Test } from 'tap'
import { kubeletActor } from '../../../../src/kubernetes/node/kubelet/actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../../../../src/kubernetes/node/kubelet/simulated.js'
import { createSimulatedForwarder } from '../../../../src/kubernetes/node/network/forwarder.js'
import { createSimulatedRuntime } from '../../../../src/kubernetes/node/runtime/simulated.js'
import { createControllerHarness } from '../../../support/controller-harness.js'

const gpu = 'a.test/gpu'
const container = (name: string, count: number, more = {}) => ({
  name,
  image: 'app',
  resources: { limits: { [gpu]: `${count}` } },
  ...more,
})

/**
 * The kubelet's port to device plugins, with one scripted plugin. That plugin prefers a device that does not exist, and then the available
 * devices in reverse order. `started` has the device ids of each PreStartContainer call, and `failing` names a method that fails.
 */
function scriptedHost() {
  const replies = {
    GetDevicePluginOptions: () => ({ needsPreStart: true, hasPreferences: true }),
    GetPreferredAllocation: ({ containers: [{ available }] }) => ({ containers: [{ ids: ['none', ...available.toReversed()] }] }),
    Allocate: () => ({ containers: [{ env: {}, annotations: {}, mounts: [], devices: [], cdiDevices: [] }] }),
    PreStartContainer: ({ ids }) => host.started.push(ids.join('')),
  }
  const host = {
    started: [] as string[],
    failing: '',
    handlers: {},
    stream: undefined,
    inherited: { resources: [], allocations: [] },
    save: async (checkpoint) => void Object.assign(host, { inherited: structuredClone(checkpoint) }),
    serve: async (_, [{ handlers }]) => void Object.assign(host.handlers, handlers),
    async connect() {
      const stream = new PassThrough({ objectMode: true })
      host.stream = stream
      const call = async (method, request) => (method === host.failing ? Promise.reject(new Error('too hot')) : replies[method](request))
      return { call, listAndWatch: () => stream, close: () => stream.end() }
    },
  }
  return host
}

async function startNode(t: Test) {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const { api, clock, random } = harness
  const runtime = createSimulatedRuntime({ clock, random, node: 'n1' })
  const host = scriptedHost()
  const ports = {
    ...{ volumes: createSimulatedVolumes, prober: createSimulatedProber, forwarder: createSimulatedForwarder },
    runtime: () => runtime,
    transport: () => api.transport,
    csi: () => ({ inherited: new Map(), sockets: async () => [] }),
    devicePlugins: () => host,
  }
  let stop = async () => {}
  const node = {
    ...{ harness, host, runtime },
    async restart(meanwhile = async () => {}) {
      await stop()
      void meanwhile()
      await harness.run(5_000)
      const { context, kill } = harness.actor('kubelet-n1')
      const kubelet = await kubeletActor.init(context, { node: 'n1', runtime: 'sim', directory: '/sim', podCidr: '10.1.1.0/24' }, ports)
      stop = async () => kill() ?? kubelet.terminate()
      await harness.run(1_000)
    },
    /** Makes the plugin report its devices. Each letter of `ids` is one device, and an upper-case letter marks it as unhealthy. */
    list(ids: string) {
      host.stream.write({ devices: [...ids].map((id) => ({ id: id.toLowerCase(), health: id < 'a' ? 'Unhealthy' : 'Healthy' })) })
      return harness.run(3_000)
    },
    register: (ids: string) => host.handlers.Register({ version: 'v1beta1', endpoint: 'a.sock', resource: gpu }).then(() => node.list(ids)),
    /** The node's devices as "capacity/allocatable". */
    counts: () => ['capacity', 'allocatable'].map((list) => api.get('nodes', 'n1').status[list][gpu]).join('/'),
    status: (name: string) => api.get('pods', `default/${name}`)?.status,
    async add(name: string, count: number, more = {}) {
      const spec = { nodeName: 'n1', containers: [container('c', count)], ...more }
      await api.put('pods', { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' }, spec })
      await harness.run(10_000)
      return node.status(name)
    },
    remove(name: string) {
      void api.transport.request({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}` })
      return harness.run(5_000)
    },
  }
  await node.restart()
  return node
}

t.test('the node and its pods follow the health of devices and the life of their plugin', async (t) => {
  const { harness, host, register, list, counts, add, status } = await startNode(t)
  const health = () => status('p').containerStatuses[0].allocatedResourcesStatus
  await register('abC')
  t.equal(counts(), '3/2')
  await add('p', 1)
  await list('aBC')
  t.strictSame([counts(), health()], ['3/1', [{ name: gpu, resources: [{ resourceID: 'b', health: 'Unhealthy' }] }]])
  await register('ab')
  t.equal(counts(), '2/2', 'the end of the replaced plugin changes nothing')
  host.stream.end()
  t.match(await add('late', 1), { phase: 'Failed', reason: 'UnexpectedAdmissionError', message: /no healthy devices present/ })
  t.strictSame([counts(), health()[0].resources[0].health], ['2/0', 'Unknown'])
  await harness.run(330_000)
  t.strictSame([counts(), status('p').phase], ['0/0', 'Running'])
})

t.test('containers reuse the devices of init containers, but not those of sidecars or other pods', async (t) => {
  const { host, register, add, remove } = await startNode(t)
  await register('abcd')
  await add('p', 2, { initContainers: [container('init', 2), container('sidecar', 1, { restartPolicy: 'Always' })] })
  t.strictSame(host.started.splice(0), ['dc', 'd', 'cb'])
  t.match(await add('large', 0, { containers: [container('a', 1), container('b', 1)] }), { message: /Requested: 1, Available: 0/ })
  await add('small', 1)
  await remove('p')
  await Promise.all([add('x', 1), add('y', 2), add('none', 0)])
  t.equal([...host.started.join('')].sort().join(''), 'abcd')
})

t.test("a plugin's errors fail the pod or hold its container back", async (t) => {
  const { harness, host, register, add, status } = await startNode(t)
  await register('a')
  for (const method of ['GetPreferredAllocation', 'Allocate']) {
    host.failing = method
    t.match(await add(method.toLowerCase(), 1), { phase: 'Failed', message: /^Pod was rejected: Allocate failed due to .*too hot/ })
    t.equal(status(method.toLowerCase()).containerStatuses, undefined)
  }
  host.failing = 'PreStartContainer'
  t.match((await add('p', 1)).containerStatuses[0].state.waiting, { reason: 'CreateContainerConfigError', message: /too hot/ })
  host.failing = ''
  await harness.until('the pod runs', () => status('p').phase === 'Running')
})

t.test('allocations outlive the kubelet, and pods wait a minute for the plugin to return', async (t) => {
  const { harness, host, runtime, restart, register, counts, add, remove, status } = await startNode(t)
  await register('ab')
  await add('old', 1)
  await restart()
  t.strictSame([counts(), (await add('new', 1)).phase, (await add('deleted', 1)).phase], ['0/0', 'Pending', 'Pending'])
  await remove('deleted')
  t.equal(status('deleted'), undefined)
  await register('ab')
  t.strictSame(host.started, ['b', 'a'])
  await restart(async () => void (await Promise.all((await runtime.list()).sandboxes.map(({ id }) => runtime.removeSandbox(id)))))
  await register('ac')
  await harness.run(30_000)
  t.match(status('old'), { phase: 'Failed', message: /previously allocated devices are no longer healthy/ })
  t.strictSame(host.started, ['b', 'a', 'a'])
  await restart()
  await add('last', 1)
  await harness.run(60_000)
  t.strictSame([status('last').reason, status('new').phase], ['UnexpectedAdmissionError', 'Running'])
  t.equal(status('last').containerStatuses, undefined, 'the container statuses from the time of waiting are removed')
  await remove('last')
  t.equal(status('last'), undefined)
})
