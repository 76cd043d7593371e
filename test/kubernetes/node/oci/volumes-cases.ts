/** Run by volumes.test.ts, as root and as an ordinary user. BLANK is an empty loop device, and RAW one that starts with "hello". */
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import t from 'tap'
import { openImageStore } from '../../../../src/library/index.js'
import { startCluster, until } from '../../../support/cluster.js'
import { startDraDriver } from '../../../support/dra-driver.js'
import { writeStdoutSynchronously } from './network-state.js'

writeStdoutSynchronously()
const { BLANK: blank, RAW: raw, ARCHIVE: archive } = process.env
const isRoot = process.getuid() === 0
const home = tmpdir()
if (isRoot) execFileSync('mount', ['-n', '--mkdir', '-t', 'tmpfs', '-o', 'ro', 'tmpfs', `${home}/partly/frozen`])
const images = await openImageStore()
await images.import(archive).finally(() => images.close())
const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, dataDir: `${home}/c`, nodeMounts: [`${home}:${home}`] })
const { client } = cluster
const [{ metadata: node }] = await client.list('nodes')

const object = (kind, name, spec, apiVersion = 'v1') => ({ apiVersion, kind, metadata: { name }, spec })
const mounted = { volumeMounts: [{ name: 'v', mountPath: '/v' }] }
const mapped = { volumeDevices: [{ name: 'v', devicePath: '/v' }] }

function local(name, path, { volumeMode = 'Filesystem', mountOptions = [], fsType = '' } = {}) {
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: '', volumeMode }
  const size = { storage: '10Mi' }
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/os', operator: 'Exists' }] }] } }
  const claimRef = { namespace: 'default', name }
  return [
    object('PersistentVolume', name, { ...common, capacity: size, claimRef, nodeAffinity, mountOptions, local: { path, fsType } }),
    object('PersistentVolumeClaim', name, { ...common, volumeName: name, resources: { requests: size } }),
  ]
}

function pod(name, container, spec) {
  const containers = [{ name: 'c', image: 'busybox', imagePullPolicy: 'Never', command: ['sleep', '999'], ...container }]
  return object('Pod', name, { containers, terminationGracePeriodSeconds: 0, ...spec })
}

function user(name, claimName, { use = mounted, readOnly = false, fsGroup = undefined } = {}) {
  // No container mounts the second volume, so it does not hold the pod back.
  const volumes = [
    { name: 'v', persistentVolumeClaim: { claimName, readOnly } },
    { name: 'unused', configMap: { name: 'missing' } },
  ]
  return pod(name, use, { securityContext: { fsGroup }, volumes })
}

async function start(...objects) {
  await cluster.apply(objects)
  for (const { kind, metadata } of objects) if (kind === 'Pod') await ready(metadata.name)
}

const ready = (name) => cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 90_000 })
const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${script}; true`])).stdout.trim()

function warned(name, pattern) {
  const matches = ({ involvedObject, reason, message }) => involvedObject.name === name && pattern.test(`${reason}: ${message}`)
  return until(`pod ${name} has an event like ${pattern}`, async () => (await client.list('events')).some(matches))
}

async function remove(name) {
  await client.delete(`pod/${name}`, { gracePeriodSeconds: 1 })
  await until(`pod ${name} is gone`, async () => (await client.list('pods')).every(({ metadata }) => metadata.name !== name))
}

/** The kernel refuses an exclusive open of a device that is mounted in any namespace. */
function isMounted(device) {
  try {
    closeSync(openSync(device, constants.O_RDONLY | constants.O_EXCL))
    return false
  } catch (error) {
    if (error.code !== 'EBUSY') throw error
    return true
  }
}

await t.test('a path must exist, and be a directory or a device', async (t) => {
  writeFileSync(`${home}/file`, '')
  const volumes = [...local('missing', `${home}/disk/data`), ...local('file', `${home}/file`)]
  await cluster.apply([...volumes, user('missing', 'missing'), user('file', 'file')])
  await warned('missing', /^FailedMount: MountVolume.NewMounter initialization failed for volume "missing" : path ".*" does not exist$/)
  await cluster.apply([...local('unmounted', '/var/cache'), user('unmounted', 'unmounted')])
  await warned('unmounted', /path "\/var\/cache" does not exist\. .* --node-mount \/var\/cache:\/var\/cache/)
  await warned('file', /^FailedMount: .* only directory and block device are supported$/)
  t.notOk(existsSync(`${home}/disk`), 'the path is not created')
  mkdirSync(`${home}/disk/data`, { recursive: true })
  await ready('missing')
})

await t.test('a directory gets its mount options, and keeps its files after the pod', async (t) => {
  mkdirSync(`${home}/real`)
  symlinkSync(`${home}/real`, `${home}/link`)
  await start(...local('link', `${home}/link`, { mountOptions: ['noexec'] }), user('link', 'link'))
  t.match(await sh('link', 'echo kept > /v/file; grep " /v " /proc/mounts'), /noexec/)
  await remove('link')
  t.equal(readFileSync(`${home}/real/file`, 'utf8'), 'kept\n')
})

if (isRoot) {
  await t.test('fsGroup applies to links but not their targets, and passes over files that cannot be changed', async (t) => {
    symlinkSync(`${home}/file`, `${home}/partly/link`)
    await start(...local('partly', `${home}/partly`), user('partly', 'partly', { fsGroup: 2000 }))
    t.equal(await sh('partly', 'stat -c %g /v /v/link /v/frozen'), '2000\n2000\n0')
    t.equal(statSync(`${home}/file`).gid, 0)
  })

  await t.test('a blank device is formatted, shared by pods, and unmounted after the last', async (t) => {
    symlinkSync(blank, `${home}/by-id`)
    const volume = local('blank', `${home}/by-id`, { fsType: 'ext3', mountOptions: ['noexec', 'commit=7'] })
    await cluster.apply([...volume, user('early', 'blank', { readOnly: true })])
    await warned('early', /^FailedMount: MountVolume.MountDevice failed .* cannot mount unformatted disk/)
    await remove('early')
    await start(user('a', 'blank', { fsGroup: 2000 }))
    t.match(await sh('a', 'echo one > /v/file; grep " /v " /proc/mounts'), new RegExp(`^${blank} /v ext3 rw.*noexec.*commit=7`))
    await cluster.kill(`kubelet-${node.name}`)
    await start(user('b', 'blank', { fsGroup: 3000 }))
    await warned('b', /^AlreadyMountedVolume: The requested fsGroup is 3000, but the volume blank has GID 2000/)
    await remove('a')
    t.equal(await sh('b', 'cat /v/file; stat -c %g /v/file'), 'one\n2000')
    t.ok(isMounted(blank))
    await remove('b')
    await until('the device is unmounted', () => !isMounted(blank))
    await start(user('reader', 'blank', { readOnly: true }))
    await start(user('writer', 'blank'))
    t.equal(await sh('writer', 'echo two >> /v/file'), '', 'a writer can follow a reader')
    t.match(await sh('reader', 'cat /v/file; touch /v/file'), /^one\ntwo\n.*Read-only file system/, 'it was not formatted again')
    await Promise.all(['reader', 'writer'].map(remove))
  })

  await t.test('a device that holds data is never formatted', async (t) => {
    const volumes = [...local('raw', raw), ...local('other', blank, { fsType: 'xfs' })]
    await cluster.apply([...volumes, user('raw', 'raw'), user('other', 'other')])
    await warned('raw', /has no file system but holds data, so it is not formatted/)
    await warned('other', /\(fstype: xfs\): it already contains ext3/)
    await Promise.all(['raw', 'other'].map(remove))
    t.equal(readFileSync(raw).toString('latin1').replace(/\0+$/, ''), 'hello\n')
  })

  await t.test('a read-only Block claim sees what a writer writes, and cannot write', async (t) => {
    const { mode } = statSync(raw)
    const users = [user('rw', 'block', { use: mapped }), user('ro', 'block', { use: mapped, readOnly: true })]
    await start(...local('block', raw, { volumeMode: 'Block' }), ...users)
    t.match(await sh('ro', 'head -n 1 /v; chmod 666 /v; echo wrong > /v'), /^hello\n.*Read-only file system\n.*Permission denied$/)
    t.equal(await sh('rw', 'head -n 1 /v; echo again > /v'), 'hello')
    t.equal(await sh('ro', 'head -n 1 /v'), 'again')
    const { uid } = (await client.get('pod/rw')).metadata
    t.equal(readlinkSync(`${home}/c/nodes/${node.name}/pods/${uid}/volumeDevices/kubernetes.io~local-volume/block`), raw)
    await Promise.all(['rw', 'ro'].map(remove))
    t.equal(statSync(raw).mode, mode, "the host's device node is unchanged")
  })

  await t.test('a claimed device is prepared before its first pod, and unprepared after its last', async (t) => {
    const driver = 'dra.test'
    const resource = (kind, name, spec) => object(kind, name, spec, 'resource.k8s.io/v1')
    const claimant = (name, claims) => pod(name, { resources: { claims } }, { resourceClaims: [{ name: 'c', resourceClaimName: 'card' }] })
    const pool = { name: 'one', generation: 1, resourceSliceCount: 1 }
    await cluster.apply([
      resource('DeviceClass', 'card', {}),
      resource('ResourceSlice', 'cards', { driver, nodeName: node.name, pool, devices: [{ name: 'card' }] }),
      resource('ResourceClaim', 'card', { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'card' } }] } }),
      claimant('with', [{ name: 'c', request: 'r' }]),
    ])
    await warned('with', /^FailedPrepareDynamicResources: .* DRA driver dra.test is not registered$/)
    const plugin = await startDraDriver(
      driver,
      `${cluster.dataDir}/nodes/${node.name}/plugins_registry/dra.sock`,
      `${cluster.dataDir}/nodes/${node.name}/root/run/cdi`,
    )
    t.teardown(plugin.stop)
    plugin.error = 'too hot'
    await warned('with', /NodePrepareResources failed for ResourceClaim card: too hot$/)
    plugin.error = ''
    await ready('with')
    await start(claimant('without', []))
    const script = 'echo "[$CLAIM]"; head -c 3 /dev/card 2>/dev/null | wc -c'
    t.equal(await sh('with', script), '[card]\n3')
    t.equal(await sh('without', script), '[]\n0', 'a container that does not list the claim gets no device')
    await remove('with')
    t.notOk(plugin.calls.includes('unprepare card'))
    await cluster.kill(`kubelet-${node.name}`)
    await client.delete('pod/without', { gracePeriodSeconds: 0 })
    await until('the next kubelet unprepares the claim', () => plugin.calls.includes('unprepare card'))
  })
} else
  await t.test('devices are refused by name', async () => {
    const volumes = [...local('blank', blank), ...local('block', raw, { volumeMode: 'Block' })]
    await cluster.apply([...volumes, user('fs', 'blank'), user('ro', 'block', { use: mapped, readOnly: true })])
    await warned('fs', /^FailedMount: .* a rootless cluster cannot mount a device; run Troupe as root$/)
    await warned('ro', /^FailedMapVolume: .* a rootless cluster cannot make a device read-only/)
  })
