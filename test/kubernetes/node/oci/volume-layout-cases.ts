/**
 * Run by volume-layout.test.ts, as root and as an ordinary user. The agent is a pod that mounts /var/lib/kubelet/pods, as a backup tool
 * does.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { startCluster, until } from '../../../support/cluster.js'
import { programsOf } from '../../../support/troupe.js'

const home = process.cwd()
const disks = `${home}/disks`
mkdirSync(disks)
const cluster = await startCluster(t, {
  nodeMounts: [`${disks}:/disks`],
  runtime: 'oci',
  nodes: 1,
  replicas: 1,
  addons: 'cloud,system',
  defaultProvisioner: 'rancher.io/local-path',
  dataDir: `${home}/c`,
})
const { client } = cluster
const test = (name, body) => t.test(name, { timeout: 200_000 }, body)
const object = (kind, name, fields) => ({ apiVersion: 'v1', kind, metadata: { name }, ...fields })
const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${script}; true`])).stdout.trim()
const ready = (name) => cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 90_000 })
const accessModes = ['ReadWriteOnce']

function claim(name, spec, annotations = {}) {
  return {
    ...object('PersistentVolumeClaim', name, { spec: { accessModes, resources: { requests: { storage: '1Mi' } }, ...spec } }),
    metadata: { name, annotations },
  }
}

function local(name, mountOptions = []) {
  mkdirSync(`${disks}/${name}`)
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/os', operator: 'Exists' }] }] } }
  const spec = { accessModes, capacity: { storage: '1Mi' }, nodeAffinity, mountOptions, local: { path: `/disks/${name}` } }
  return [object('PersistentVolume', name, { spec }), claim(`claim-${name}`, { storageClassName: '', volumeName: name })]
}

function pod(name, volumes, mount = {}) {
  const volumeMounts = Object.keys(volumes).map((name) => ({ name, mountPath: `/${name}`, ...mount }))
  const containers = [{ name: 'c', image: 'troupe.local/shell', command: ['sleep', '9999'], volumeMounts }]
  const spec = { containers, automountServiceAccountToken: false, terminationGracePeriodSeconds: 0 }
  return object('Pod', name, { spec: { ...spec, volumes: Object.entries<object>(volumes).map(([name, source]) => ({ name, ...source })) } })
}

const claimed = (claimName, readOnly = false) => ({ persistentVolumeClaim: { claimName, readOnly } })

async function startAgent(name) {
  await cluster.apply(pod(name, { pods: { hostPath: { path: '/var/lib/kubelet/pods' } } }, { mountPropagation: 'HostToContainer' }))
  await ready(name)
}

// The agent starts before the volumes are mounted, so it sees them only if the mounts propagate.
await startAgent('agent')
await cluster.apply([
  object('ConfigMap', 'settings', { data: { file: 'settings' } }),
  object('Secret', 'password', { stringData: { file: 'password' } }),
  // One PersistentVolume has the name of the emptyDir.
  ...local('scratch'),
  ...local('strict', ['noexec']),
  ...local('frozen'),
  claim('provisioned', {}, { volumeType: 'local' }),
  claim('plain', {}),
  claim('cloud', { storageClassName: 'troupe-disk' }),
  pod('app', {
    scratch: { emptyDir: {} },
    memory: { emptyDir: { medium: 'Memory' } },
    settings: { configMap: { name: 'settings' } },
    password: { secret: { secretName: 'password' } },
    about: { downwardAPI: { items: [{ path: 'file', fieldRef: { fieldPath: 'metadata.name' } }] } },
    both: { projected: { sources: [{ configMap: { name: 'settings' } }] } },
    disk: claimed('claim-scratch'),
    strict: claimed('claim-strict'),
    frozen: claimed('claim-frozen', true),
    provisioned: claimed('provisioned'),
    plain: claimed('plain'),
    cloud: claimed('cloud'),
  }),
])
const { metadata } = await ready('app')
const volumes = `/pods/${metadata.uid}/volumes`
const volumeOf = async (name) => (await client.get(`pvc/${name}`)).spec.volumeName
const [provisioned, cloud] = [await volumeOf('provisioned'), await volumeOf('cloud')]
const expected = [
  'configmap/settings/file:settings',
  `csi/${cloud}/mount/file:cloud`,
  'downward-api/about/file:app',
  'empty-dir/memory/file:memory',
  'empty-dir/scratch/file:scratch',
  `local-volume/${provisioned}/file:provisioned`,
  'local-volume/scratch/file:disk',
  'local-volume/strict/file:strict',
  'projected/both/file:settings',
  'secret/password/file:password',
].map((line) => `kubernetes.io~${line}`)
const found = async () => (await sh('agent', `cd ${volumes}; grep . */*/file */*/mount/file`)).split('\n').sort()

await test("the default class is kind's", async (t) => {
  const { provisioner, volumeBindingMode, allowVolumeExpansion } = await client.get('storageclass/standard')
  t.strictSame([provisioner, volumeBindingMode, allowVolumeExpansion], ['rancher.io/local-path', 'WaitForFirstConsumer', undefined])
})

await test('the agent reads and restores each volume', async (t) => {
  await sh('app', 'for v in scratch memory disk strict provisioned plain cloud; do echo $v > /$v/file; done')
  t.strictSame(await found(), expected)
  await sh('agent', `cd ${volumes}; for v in */scratch */*/mount; do echo back > $v/restored; done`)
  t.equal(await sh('app', 'cat /scratch/restored /disk/restored /cloud/restored'), 'back\nback\nback')
  // As upstream, the read-only flag is set after the mount has propagated, so only an agent that starts later gets it.
  await startAgent('late')
  t.match(await sh('late', `cd ${volumes}/*/frozen; touch file`), 'Read-only file system')
})

await test('a restarted kubelet adds no mount, and a restarted runtime server mounts the volumes again', async (t) => {
  const count = () => sh('agent', `grep -c ${metadata.uid} /proc/mounts`)
  const before = await count()
  await cluster.kill('kubelet-node-1')
  await cluster.settled()
  t.equal(await until('the agent responds', () => count().catch(() => undefined)), before)
  process.kill(programsOf(process.pid).findLast(({ command }) => command.includes('oci/server.')).pid, 'SIGKILL')
  const isBack = ({ status }) => status.containerStatuses[0].ready && status.containerStatuses[0].restartCount > 0
  for (const name of ['agent', 'app']) await cluster.waitFor(`pod/${name}`, isBack, { timeoutMs: 90_000 })
  t.strictSame(
    await found(),
    expected.filter((line) => !line.endsWith(':memory')),
  )
})

await test("each running pod has a directory, which Velero's node-agent checks at its start", async (t) => {
  const pods = await client.list('pods', { namespace: 'kube-system' })
  const names = pods.map(({ metadata }) => metadata.annotations?.['kubernetes.io/config.mirror'] ?? metadata.uid)
  t.ok(names.includes('scheduler'))
  const stale = `${home}/c/nodes/node-1/pods/stale`
  mkdirSync(stale)
  await cluster.kill('kubelet-node-1')
  await until('orphans have been removed', () => !existsSync(stale))
  await cluster.settled()
  const listed = (await sh('agent', 'ls /pods')).split('\n')
  t.strictSame(
    names.filter((name) => !listed.includes(name)),
    [],
  )
})

await test("deleting a pod removes its directory and keeps its claims' files", async (t) => {
  await client.delete('pod/app')
  await until('the directory is gone', () => !existsSync(`${home}/c/nodes/node-1/pods/${metadata.uid}`))
  t.equal(await sh('agent', `grep -c ${metadata.uid} /proc/mounts`), '0')
  const folders = ['disks/scratch', `c/volumes/${provisioned}`, `c/addons/cloud/disks/${cloud}`]
  t.strictSame(
    folders.map((path) => readFileSync(`${home}/${path}/file`, 'utf8')),
    ['disk\n', 'provisioned\n', 'cloud\n'],
  )
  await client.delete('pvc/provisioned')
  await until('a provisioned local volume goes with its claim', () => !existsSync(`${home}/c/volumes/${provisioned}`))
})
