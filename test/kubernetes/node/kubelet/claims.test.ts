/** The kubelet's checks of a pod's volumes and claims, on a simulated node. The messages are upstream's. */
import t from 'tap'
import { kubeletActor } from '../../../../src/kubernetes/node/kubelet/actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../../../../src/kubernetes/node/kubelet/simulated.js'
import { volumeContent } from '../../../../src/kubernetes/node/kubelet/volumes.js'
import { createSimulatedForwarder } from '../../../../src/kubernetes/node/network/forwarder.js'
import { createSimulatedMachine, createSimulatedRuntime } from '../../../../src/kubernetes/node/runtime/simulated.js'
import { createControllerHarness, writeWithStatus } from '../../../support/controller-harness.js'

const mounted = { volumeMounts: [{ name: 'v', mountPath: '/v' }] }
const mapped = { volumeDevices: [{ name: 'v', devicePath: '/v' }] }
const claimed = { persistentVolumeClaim: { claimName: 'p-v' } }
const size = { storage: '1Gi' }
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: size } }
const on = (node) => ({
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }] },
})

async function startNode(t, volumeSpec = {}) {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const { api, clock, random } = harness
  const machine = createSimulatedMachine()
  await kubeletActor.init(
    harness.actor('kubelet-n1').context,
    { node: 'n1', runtime: 'sim', directory: '/sim', podCidr: '127.244.1.0/24' },
    {
      runtime: () => createSimulatedRuntime({ clock, random, node: 'n1', machine }),
      volumes: createSimulatedVolumes,
      prober: createSimulatedProber,
      forwarder: createSimulatedForwarder,
      transport: () => api.transport,
    },
  )
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'p-v', namespace: 'default' } }
  await writeWithStatus(api, 'persistentvolumeclaims', { ...claim, spec: { ...claimSpec, volumeName: 'pv' }, status: { phase: 'Bound' } })
  const { name, namespace, uid } = api.get('persistentvolumeclaims', 'default/p-v').metadata
  const spec = {
    accessModes: ['ReadWriteOnce'],
    capacity: size,
    claimRef: { name, namespace, uid },
    hostPath: { path: '/data' },
    ...volumeSpec,
  }
  await api.put('persistentvolumes', { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' }, spec })
  const isRunning = (name) => api.get('pods', `default/${name}`).status?.phase === 'Running'
  const warning = (name) => api.all('events').find(({ type, involvedObject }) => type === 'Warning' && involvedObject.name === name)
  /** Resolves to 'Running', or to the pod's first warning. */
  async function run(name, volume = claimed, use = mounted) {
    const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'nginx', ...use }], volumes: [{ name: 'v', ...volume }] }
    await api.put('pods', { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' }, spec })
    await harness.until('the pod runs or is refused', () => isRunning(name) || warning(name) !== undefined)
    return isRunning(name) ? 'Running' : `${warning(name).reason}: ${warning(name).message}`
  }
  return { harness, run, isRunning }
}

const cases = {
  'a volume of this node': [{ nodeAffinity: on('n1') }, claimed, mounted, /^Running$/],
  'a volume of another node': [
    { nodeAffinity: on('n2') },
    claimed,
    mounted,
    /^FailedMount: MountVolume.NodeAffinity check failed for volume "pv" : no matching NodeSelectorTerms$/,
  ],
  'a Block volume as a device': [{ volumeMode: 'Block' }, claimed, mapped, /^Running$/],
  'a Block volume as a mount': [
    { volumeMode: 'Block' },
    claimed,
    mounted,
    /^FailedMount: Unable to attach or mount volumes: .*volume v has volumeMode Block, but is specified in volumeMounts$/,
  ],
  'a Filesystem volume as a device': [{}, claimed, mapped, /volume v has volumeMode Filesystem, but is specified in volumeDevices$/],
  'a volume that is bound to another claim': [{ claimRef: { uid: 'other' } }, claimed, mounted, /UID other does not point to claim.UID/],
  "an ephemeral volume whose claim is not the pod's": [
    {},
    { ephemeral: { volumeClaimTemplate: { spec: claimSpec } } },
    mounted,
    /PVC default\/p-v was not created for pod default\/p/,
  ],
  'a hostPath volume with mount options': [{ mountOptions: ['noexec'] }, claimed, mounted, /mount options are not supported/],
  'a missing ConfigMap': [{}, { configMap: { name: 'none' } }, mounted, /SetUp failed for volume "v" : configmap "none" not found$/],
  'a missing ConfigMap that no simulated container mounts': [{}, { configMap: { name: 'none' } }, {}, /configmap "none" not found$/],
}

for (const [title, [spec, volume, use, expected]] of Object.entries(cases))
  t.test(title, async (t) => t.match(await (await startNode(t, spec)).run('p', volume, use), expected))

t.test('a second pod gets a ReadWriteOncePod volume only after the first is gone', async (t) => {
  const { harness, run, isRunning } = await startNode(t, { accessModes: ['ReadWriteOncePod'] })
  t.equal(await run('first'), 'Running')
  t.match(await run('second'), /ReadWriteOncePod access mode and is already in use by another pod$/)
  void harness.api.transport.request({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/first' })
  await harness.until('the second pod runs', () => isRunning('second'))
})

t.test("a memory-backed emptyDir is no larger than the pod's memory limit", async (t) => {
  const limited = (memory) => ({ resources: { limits: { memory } } })
  const sizeIn = async (spec) =>
    (await volumeContent({ name: 'v', emptyDir: { medium: 'Memory' } }, { pod: { spec }, allocatable: { memory: '99' } })).memory.sizeBytes
  t.equal(await sizeIn({ containers: [limited('1'), limited('2')] }), 3)
  t.equal(await sizeIn({ containers: [limited('1')], initContainers: [limited('5')] }), 5)
  t.equal(await sizeIn({ containers: [limited('1')], initContainers: [{}] }), 99)
  t.equal(await sizeIn({ containers: [{}], ...limited('7') }), 7)
})
