/** One kubelet in virtual time, on a simulated runtime with single calls replaced: node status, pulls, refusals and eviction. */
import t, { type Test } from 'tap'
import { CodedError } from '../../../../src/base/errors.js'
import { kubeletSettings } from '../../../../src/cluster/config/kubelet-settings.js'
import { envFileValue } from '../../../../src/kubernetes/api/pods/env-file.js'
import { kubeletActor } from '../../../../src/kubernetes/node/kubelet/actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../../../../src/kubernetes/node/kubelet/simulated.js'
import { createSimulatedForwarder } from '../../../../src/kubernetes/node/network/forwarder.js'
import { featuresOf } from '../../../../src/kubernetes/node/runtime/drivers/process/features.js'
import { createSimulatedRuntime } from '../../../../src/kubernetes/node/runtime/simulated.js'
import { createControllerHarness } from '../../../support/controller-harness.js'
import type { Loose } from '../../../support/resource-harness.js'

async function startNode(t: Test, config: Loose = {}, info: Loose = {}) {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const { api, clock, random } = harness
  const base = createSimulatedRuntime({ clock, random, node: 'n1' })
  const runtime = { ...base, info: async () => ({ ...(await base.info()), ...info }) }
  const prober = { ...createSimulatedProber(), isConstant: false }
  await kubeletActor.init(
    harness.actor('kubelet-n1').context,
    { node: 'n1', runtime: 'sim', directory: '/sim', podCidr: '127.244.1.0/24', ...config },
    {
      runtime: () => runtime,
      volumes: createSimulatedVolumes,
      prober: () => prober,
      forwarder: createSimulatedForwarder,
      transport: () => api.transport,
    },
  )
  await harness.run(100)
  const status = (name: string) => api.get('pods', `default/${name}`)?.status
  return {
    ...{ harness, api, base, runtime, prober, status },
    async add(name: string, container: Loose = {}, spec: Loose = {}) {
      const containers = [{ name: 'c', image: 'example.test/app:1', ...container }]
      await api.put('pods', {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace: 'default' },
        spec: { nodeName: 'n1', containers, ...spec },
      })
      await harness.run(1_000)
      return status(name)
    },
    remove: (name: string) => void api.transport.request({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}` }),
    events: (reason: string) => api.all('events').flatMap((event) => (event.reason === reason ? [event.message] : [])),
  }
}
const condition = (status: Loose, type: string) => status.conditions.find((each: Loose) => each.type === type)

t.test('node status is written only when the API disagrees with the kubelet', async (t) => {
  const { harness, api } = await startNode(t)
  await harness.run(60_000)
  t.equal(api.writes.filter((write) => write.endsWith('/nodes/n1/status')).length, 1)
  const node = structuredClone(api.get('nodes', 'n1'))
  t.match(api.get('leases.coordination.k8s.io', 'kube-node-lease/n1').metadata.ownerReferences, [{ kind: 'Node', uid: node.metadata.uid }])
  condition(node.status, 'Ready').status = 'Unknown'
  node.status.capacity['example.test/dongle'] = '4'
  await api.putStatus('nodes', node)
  await harness.run(11_000)
  const { status } = api.get('nodes', 'n1')
  t.equal(condition(status, 'Ready').status, 'True')
  t.equal(status.allocatable['example.test/dongle'], '4')
})

t.test('a pod that starts quickly costs one status write', async (t) => {
  const { api, add } = await startNode(t)
  t.equal(condition(await add('p'), 'PodScheduled').status, 'True')
  t.equal(api.writes.filter((write) => write.endsWith('/pods/p/status')).length, 1)
})

t.test('an unsupported field is reported, and a security field blocks the pod on oci', async (t) => {
  const features = { ...featuresOf({ name: 'ns', users: true } as Loose, true), seccomp: 'no seccomp', hostIPC: 'no IPC' }
  for (const [runtime, state] of [
    ['process', { running: { startedAt: /Z$/ } }],
    ['oci', { waiting: { reason: 'CreateContainerConfigError', message: /seccompProfile: no seccomp/ } }],
  ]) {
    const { add, events } = await startNode(t, { runtime }, { features })
    t.equal(
      (await add('a', { securityContext: { seccompProfile: { type: 'Unconfined' }, seLinuxOptions: {} } }, { hostIPC: true })).phase,
      'Running',
    )
    t.match((await add('b', { securityContext: { seccompProfile: { type: 'RuntimeDefault' } } })).containerStatuses, [{ state }])
    t.same(events('UnsupportedField'), [
      'Cannot apply spec.hostIPC: no IPC',
      'Cannot apply spec.containers[0].securityContext.seccompProfile: no seccomp',
    ])
  }
})

t.test('pulls use the policy and pull secrets, and do not delay deletion', async (t) => {
  const { harness, api, runtime, add, remove, status, events } = await startNode(t)
  const pulls: Loose[] = []
  runtime.pullImage = async (_image, _command, options) => {
    if (options?.policy === 'Never') throw new CodedError('ErrImageNeverPull', 'absent')
    return new Promise(() => pulls.push(options))
  }
  const data = { '.dockerconfigjson': btoa(JSON.stringify({ auths: { 'example.test': { username: 'u', password: 'p' } } })) }
  await api.put('secrets', {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login', namespace: 'default' },
    type: 'kubernetes.io/dockerconfigjson',
    data,
  })
  t.equal((await add('never', { imagePullPolicy: 'Never' })).containerStatuses[0].state.waiting.reason, 'ErrImageNeverPull')
  await add('slow', {}, { imagePullSecrets: [{ name: 'login' }, { name: 'absent' }] })
  t.match(pulls, [{ credentials: [{ username: 'u', password: 'p' }] }])
  t.match(events('FailedToRetrieveImagePullSecret'), [/\(absent\)/])
  remove('slow')
  await harness.run(1_000)
  t.equal(status('slow'), undefined)
})

t.test('a new pod sees the ConfigMap as it is, not as an earlier pod cached it', async (t) => {
  const { api, base, runtime, add } = await startNode(t)
  const seen: Loose[] = []
  runtime.createContainer = (sandbox, config) => {
    seen.push(config.env[0]?.value)
    return base.createContainer(sandbox, config)
  }
  for (const version of ['old', 'new']) {
    await api.put('configmaps', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'm', namespace: 'default' }, data: { version } })
    await add(version, { envFrom: [{ configMapRef: { name: 'm' } }] })
  }
  t.same(seen, ['old', 'new'])
})

t.test('a terminating pod is probed for readiness but not for liveness', async (t) => {
  const { harness, prober, add, remove, status, events } = await startNode(t)
  const probe = { tcpSocket: { port: 80 }, periodSeconds: 1 }
  await add('p', { readinessProbe: probe, livenessProbe: probe, lifecycle: { preStop: { sleep: { seconds: 20 } } } })
  remove('p')
  await harness.run(1_000)
  t.equal(condition(status('p'), 'Ready').status, 'True')
  prober.tcp = async () => ({ ok: false, message: 'draining' })
  await harness.run(5_000)
  t.equal(condition(status('p'), 'Ready').status, 'False')
  t.same(events('Unhealthy'), ['Readiness probe failed: draining'])
})

t.test('memory pressure evicts the pod of lowest priority and rejects BestEffort pods', async (t) => {
  const machine = { availableMemoryBytes: 2 ** 30 }
  const { harness, api, add, status } = await startNode(t, { evictionHard: { 'memory.available': '100Mi' } }, machine)
  await add('high', {}, { priority: 10 })
  await add('low')
  machine.availableMemoryBytes = 2 ** 20
  await harness.until('a pod is evicted', () => status('low').phase === 'Failed')
  machine.availableMemoryBytes = 2 ** 30
  t.equal(condition(status('low'), 'DisruptionTarget').reason, 'TerminationByKubelet')
  t.match(await add('late'), { reason: 'Evicted', message: /\[MemoryPressure\]/ })
  await harness.run(20_000)
  t.equal(condition(api.get('nodes', 'n1').status, 'MemoryPressure').status, 'True')
  await harness.run(300_000)
  t.equal(condition(api.get('nodes', 'n1').status, 'MemoryPressure').status, 'False')
  t.equal(status('high').phase, 'Running')
})

t.test('reservations and thresholds lower the allocatable resources, in one status write', async (t) => {
  const settings = kubeletSettings({
    'system-reserved': { cpu: '500m', memory: '1Gi' },
    'kube-reserved': { cpu: '1', memory: '100M' },
    'eviction-hard': ['memory.available<0.1Gi', 'nodefs.available<10%', 'imagefs.available<0%'],
  })
  const { harness, api, add } = await startNode(t, settings)
  await harness.run(60_000)
  const allocatable = { cpu: '6500m', memory: '33078622361600m', 'ephemeral-storage': '96636764k', pods: '110' }
  t.strictSame(api.get('nodes', 'n1').status.allocatable, allocatable)
  t.equal(api.writes.filter((write) => write.endsWith('/nodes/n1/status')).length, 1)
  t.equal((await add('large', { resources: { requests: { cpu: '7' } } })).reason, 'OutOfcpu')
})

t.test('pods are evicted when they use more than the allocatable memory of a sized node', async (t) => {
  const config = { capacity: { memory: '64Gi' }, systemReserved: { memory: '20Gi' }, evictionHard: { 'memory.available': '40Gi' } }
  const { harness, api, status } = await startNode(t, config)
  const use = async (name: string, memory: string) => {
    const metadata = { name, namespace: 'default', annotations: { 'troupe.dev/memory-usage': memory } }
    await api.put('pods', { apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'app' }] } })
    return harness.run(30_000)
  }
  await use('small', '2Gi')
  await use('large', '3Gi')
  t.strictSame([status('small').phase, status('large').reason], ['Running', 'Evicted'])
})

t.test('kubelet configuration is read and checked', async (t) => {
  const read = (fields: Loose) =>
    kubeletSettings({ config: '/etc/k/config' }, () =>
      JSON.stringify({ apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration', ...fields }),
    )
  const kept = { evictionHard: { 'nodefs.available': '5%' }, allowedUnsafeSysctls: ['kernel.msg*'] }
  const settings = read({ ...kept, staticPodPath: 'pods', crashLoopBackOff: { maxContainerRestartPeriod: '2s' } })
  t.same(settings, { ...kept, staticPodPath: '/etc/k/pods', maxRestartDelayMs: 2000 })
  t.throws(() => read({ evictionHard: { 'pid.available': '5' } }), /pid.available<5/)
  t.throws(() => read({ allowedUnsafeSysctls: ['vm.*'] }), /not a namespaced sysctl/)
  t.throws(() => read({ crashLoopBackOff: { maxContainerRestartPeriod: '1h' } }), /between 1s and 300s/)
  const { harness, add, status } = await startNode(t, settings)
  await add('p', { command: ['false'] }, { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '1' }] } })
  await harness.run(20_000)
  t.ok(status('p').containerStatuses[0].restartCount > 5)
})

t.test('env files', async (t) => {
  const text = "# comment\n\n  A='1' # note\r\nB='two\nC=lines'\nD= 'x'\nA='again'"
  t.same(
    ['A', 'B', 'C', 'D'].map((key) => envFileValue(text, key)),
    ['1', 'two\nC=lines', '', ''],
  )
  for (const line of ['A', 'A=1', 'A="1"', "A ='1'", "A='1", "A='1' x", "='1'"])
    t.throws(() => envFileValue(`\n${line}`, 'A'), /line 2/, line)
})
