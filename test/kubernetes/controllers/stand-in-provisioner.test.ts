/**
 * The built-in provisioner serves the StorageClasses of kind, k3s and minikube, unless the provisioner that such a class names runs in the
 * cluster. This file calls that one the real provisioner.
 */
import t from 'tap'
import { persistentVolumeBinderController } from '../../../src/kubernetes/controllers/persistentvolume-binder/controller.js'
import { createControllerHarness, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const localPath = 'rancher.io/local-path'
const minikube = 'k8s.io/minikube-hostpath'
const builtIn = 'kubernetes.io/host-path'
const onNode = { 'volume.kubernetes.io/selected-node': 'n1' }
const real = { name: 'main', image: 'docker.io/rancher/local-path-provisioner:v0.0.32' }

async function start(t, settings = {}) {
  const harness = createControllerHarness('stand-in')
  t.teardown(harness.stop)
  const { api, run } = harness
  const removed: string[] = []
  const volumeFolders = { create: async () => {}, locate: async (_, path) => path, remove: async (_, path) => void removed.push(path) }
  await api.put('nodes', { metadata: { name: 'n1', labels: { 'kubernetes.io/hostname': 'host-one', rack: 'r7' } } })
  const rbac = 'rbac.authorization.k8s.io'
  const metadata = { name: 'provisioner' }
  await api.put(`clusterroles.${rbac}`, { metadata, rules: [{ apiGroups: [''], resources: ['persistentvolumes'], verbs: ['*'] }] })
  await api.put(`clusterrolebindings.${rbac}`, {
    metadata,
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'ServiceAccount', namespace: 'kube-system', name: 'default' }],
  })
  harness.start(persistentVolumeBinderController, { settings: { volumeDirectory: '/data/volumes', ...settings }, ports: { volumeFolders } })
  const look = (name: string) => {
    const claim = api.get('persistentvolumeclaims', `default/${name}`)
    const volumes = api.all('persistentvolumes').filter(({ spec }) => spec.claimRef.name === name)
    const events = api.all('events').filter(({ involvedObject }) => involvedObject.name === name)
    return {
      phase: claim?.status.phase,
      chosen: claim?.metadata.annotations?.['volume.kubernetes.io/storage-provisioner'],
      volumes,
      volume: volumes[0],
      warnings: events.filter(({ type }) => type === 'Warning').map(({ message }) => message),
      messages: events.map(({ message }) => message).join('\n'),
    }
  }
  /** Creates a class and a claim of the same name. */
  async function claim(name: string, { annotations, ...ofClass }: Loose = {}, spec: Loose = {}, ofClaim: Loose = onNode) {
    const storageClass = { provisioner: localPath, volumeBindingMode: 'WaitForFirstConsumer', ...ofClass }
    await api.put('storageclasses.storage.k8s.io', { metadata: { name, annotations }, ...storageClass })
    await api.put('persistentvolumeclaims', {
      metadata: { name, namespace: 'default', annotations: ofClaim },
      spec: { storageClassName: name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
    })
    await run(1000)
    return look(name)
  }
  const pod = (container: Loose, state?: Loose) =>
    writeWithStatus(api, 'pods', {
      metadata: { name: 'real', namespace: 'kube-system' },
      spec: { containers: [container] },
      status: state && { containerStatuses: [{ name: container.name, image: '', imageID: '', ready: false, restartCount: 0, ...state }] },
    })
  return { api, run, look, claim, pod, removed }
}

const affinityOf = ({ spec }) => spec.nodeAffinity?.required.nodeSelectorTerms[0].matchExpressions[0]

t.test('a volume follows the binding mode, and has node affinity unless all nodes share it', async (t) => {
  const { claim } = await start(t)
  t.has(await claim('unused', {}, {}, {}), {
    phase: 'Pending',
    volume: undefined,
    messages: 'waiting for first consumer to be created before binding',
  })
  const used = await claim('used')
  t.has(used, { phase: 'Bound', chosen: builtIn })
  t.strictSame(used.warnings, [])
  t.has(used.volume.metadata.annotations, { 'pv.kubernetes.io/provisioned-by': builtIn, 'troupe.dev/provisioned-for': localPath })
  t.strictSame(affinityOf(used.volume), { key: 'kubernetes.io/hostname', operator: 'In', values: ['host-one'] })
  const rack = await claim('rack', { parameters: { nodeAffinityKey: 'rack' } })
  t.strictSame([affinityOf(rack.volume), rack.warnings], [{ key: 'rack', operator: 'In', values: ['r7'] }, []])

  for (const [what, shared] of [
    ['volumeBindingMode Immediate', await claim('now', { volumeBindingMode: 'Immediate' }, {}, {})],
    ['ReadWriteMany', await claim('many', {}, { accessModes: ['ReadWriteMany'] })],
  ] as const) {
    t.strictSame([shared.phase, affinityOf(shared.volume)], ['Bound', undefined], what)
    t.match(shared.warnings, [`supports ${what} only if its configuration has sharedFileSystemPath`])
  }
  const plain = await claim('minikube', { provisioner: minikube, volumeBindingMode: 'Immediate' }, { accessModes: ['ReadWriteMany'] }, {})
  t.strictSame([plain.phase, affinityOf(plain.volume), plain.warnings], ['Bound', undefined, []])
})

t.test('a volume has the requested type, and its folder is removed unless the policy is Retain', async (t) => {
  const { api, run, look, claim, removed } = await start(t)
  const annotations = { defaultVolumeType: 'local' }
  const { volume } = await claim('k3s', { annotations })
  const path = `/data/volumes/${volume.metadata.name}`
  t.strictSame([volume.spec.local, volume.spec.hostPath], [{ path }, undefined])
  const kept = await claim('kept', { annotations, reclaimPolicy: 'Retain' }, {}, { ...onNode, volumeType: 'hostPath' })
  t.ok(kept.volume.spec.hostPath, "the claim's annotation wins")
  for (const name of ['k3s', 'kept']) await api.remove('persistentvolumeclaims', `default/${name}`)
  await run(1000)
  t.strictSame([look('k3s').volumes, look('kept').volume.status.phase, [...new Set(removed)]], [[], 'Released', [path]])
})

t.test('an unsupported setting gives a warning, and an unsupported claim stays Pending', async (t) => {
  const { claim } = await start(t)
  const odd = await claim('odd', {
    parameters: { nodePath: '/ssd', pathPattern: 'x' },
    mountOptions: ['noatime'],
    annotations: { userPattern: '7' },
  })
  t.equal(odd.phase, 'Bound')
  t.match(odd.warnings.toSorted(), ['annotations without effect: userPattern', 'without effect: nodePath, pathPattern', 'mountOptions'])
  t.match((await claim('key', { provisioner: minikube, parameters: { nodeAffinityKey: 'rack' } })).warnings, ['effect: nodeAffinityKey'])
  for (const [message, refused] of [
    ['block volume', await claim('block', {}, { volumeMode: 'Block' })],
    ['selector', await claim('selector', {}, { selector: { matchLabels: { a: 'b' } } })],
    ['dataSource', await claim('clone', { provisioner: minikube }, { dataSource: { kind: 'PersistentVolumeClaim', name: 'odd' } })],
    ['"nfs" is neither', await claim('type', { annotations: { defaultVolumeType: 'nfs' } })],
  ] as const) {
    t.strictSame([refused.phase, refused.volumes], ['Pending', []], message)
    t.match(refused.warnings, [message])
  }
})

t.test('other provisioners are left alone', async (t) => {
  const { claim } = await start(t)
  const outside = await claim('outside', { annotations: { 'troupe.dev/external-provisioner': 'true' } })
  t.strictSame([outside.chosen, outside.volumes], [localPath, []])
  t.strictSame((await claim('other', { provisioner: 'rancher.io/local-path-2' })).volumes, [])
})

t.test('a claim is left to the real provisioner only if a pod is recognized as that provisioner', async (t) => {
  // Each case has the pod's container, the container's status, and whether the pod counts as the real provisioner.
  const cases = {
    'by its image': [real, { state: { running: {} } }, true],
    'by its command, before it has started': [{ name: 'a', image: 'b', command: ['/bin/local-path-provisioner'] }, undefined, true],
    'while it crashes': [real, { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated: { exitCode: 1 } } }, true],
    'with its name in a flag': [
      { ...real, args: [`--provisioner-name=${localPath}`], env: [{ name: 'PROVISIONER_NAME', value: 'a' }] },
      undefined,
      true,
    ],
    'not with another name in a flag': [{ ...real, args: ['--provisioner-name', 'cluster.local/chart'] }, undefined, false],
    'not with another name in a variable': [{ ...real, env: [{ name: 'PROVISIONER_NAME', value: 'example.com/a' }] }, undefined, false],
    'not with a similar image': [{ name: 'a', image: 'local-path-provisioner/dashboard' }, undefined, false],
    'not without its image': [real, { state: { waiting: { reason: 'ImagePullBackOff' } } }, false],
  }
  for (const [title, [container, state, isReal]] of Object.entries<Loose>(cases))
    await t.test(title, async (t) => {
      const { run, look, claim, pod } = await start(t)
      await pod(container, state)
      await claim('data')
      await run(60_000)
      const { chosen, volumes, messages, warnings } = look('data')
      t.strictSame([chosen, volumes.length], isReal ? [localPath, 0] : [builtIn, 1])
      if (isReal) t.match(messages, 'The provisioner is Pod kube-system/real.')
      else
        t.strictSame(
          warnings,
          state ? [`Pod kube-system/real cannot start (ImagePullBackOff), so the built-in provisioner stands in for ${localPath}`] : [],
        )
      t.equal((await claim('other', { provisioner: minikube })).phase, 'Bound', 'another class is still served')
    })
})

t.test("the real provisioner's Deployment counts before it has a pod, and until it is scaled to zero", async (t) => {
  const { api, run, look, claim } = await start(t)
  const labels = { app: 'real' }
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [real] } } }
  const scale = (replicas) =>
    api.put('deployments.apps', { metadata: { name: 'real', namespace: 'kube-system' }, spec: { ...spec, replicas } })
  await scale(1)
  t.has(await claim('data'), { phase: 'Pending', chosen: localPath, volume: undefined })
  await scale(0)
  await run(20_000)
  t.has(look('data'), { phase: 'Bound', chosen: builtIn })
})

t.test('a volume of the real provisioner is bound, but the built-in provisioner never deletes it', async (t) => {
  const { api, run, look, claim, pod, removed } = await start(t)
  await pod(real)
  await claim('data')
  const { metadata, spec } = api.get('persistentvolumeclaims', 'default/data')
  const name = `pvc-${metadata.uid}`
  await api.put('persistentvolumes', {
    metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': localPath } },
    spec: {
      accessModes: spec.accessModes,
      capacity: { storage: '1Gi' },
      claimRef: { namespace: 'default', name: 'data', uid: metadata.uid },
      storageClassName: 'data',
      persistentVolumeReclaimPolicy: 'Delete',
      hostPath: { path: `/data/volumes/${name}` },
    },
  })
  await api.remove('pods', 'kube-system/real')
  await run(60_000)
  t.strictSame([look('data').phase, look('data').volumes.length], ['Bound', 1])
  await api.remove('persistentvolumeclaims', 'default/data')
  await run(60_000)
  t.strictSame([look('data').volume.status.phase, removed], ['Released', []])
})

t.test('a provisioner pod without permission to create volumes does not delay a claim', async (t) => {
  const { api, claim } = await start(t)
  await api.put('pods', { metadata: { name: 'real', namespace: 'default' }, spec: { containers: [real] } })
  t.equal((await claim('data')).phase, 'Bound')
})

t.test('a local volume that all nodes share binds', async (t) => {
  const { claim } = await start(t)
  const { phase, volume } = await claim('data', { annotations: { defaultVolumeType: 'local' }, volumeBindingMode: 'Immediate' }, {}, {})
  t.strictSame([phase, affinityOf(volume).operator], ['Bound', 'Exists'])
})

t.test('a provisioner pod is ignored if pods are only simulated', async (t) => {
  const { claim, pod } = await start(t, { simulatesPods: true })
  await pod(real, { state: { running: {} } })
  t.equal((await claim('data')).phase, 'Bound')
})

t.test('with several hosts, every volume is on one node', async (t) => {
  const { claim } = await start(t, { nodeLocalVolumes: true })
  t.strictSame(affinityOf((await claim('data', { provisioner: minikube })).volume).values, ['n1'])
  t.match((await claim('now', { volumeBindingMode: 'Immediate' }, {}, {})).warnings, ['needs volumeBindingMode WaitForFirstConsumer'])
})
