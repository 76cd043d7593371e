/** CSI volumes on a cri node and on an oci node, with the driver of support/csi-driver.ts. The test plays the attacher and the resizer. */
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { startCluster, until } from '../../../support/cluster.js'
import { missingContainerd, startContainerd } from '../../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../../support/hosts.js'
import { joinArguments, joinHost } from '../../../support/join.js'
import { missingRegistry, startRegistry } from '../../../support/registry.js'

await enterHostNetwork(missingContainerd || missingRegistry)
t.setTimeout(600_000)
const [host, registry] = await Promise.all([startHost('worker'), startRegistry({ images: ['busybox'], address: bridgeAddress })])
t.teardown(() => Promise.all([host.kill(), registry.stop()]))
Object.assign(process.env, registry.env, { HOME: host.dir, XDG_DATA_HOME: host.dir, XDG_CACHE_HOME: host.dir })

const checkout = fileURLToPath(new URL('../../../../..', import.meta.url))
const driverFiles = [checkout, dirname(dirname(process.execPath))]

const starters = {
  async cri(t) {
    const [cluster] = await Promise.all([
      startCluster(t, { advertiseAddress: bridgeAddress }),
      startContainerd(host, { mirror: registry.url }),
    ])
    await joinHost(host, [...joinArguments(await cluster.tokens.create()), '--data-dir', 'node'])
    return {
      cluster,
      node: 'worker',
      root: `${host.dir}/node/kubelet`,
      killKubelet: () => host.troupe(['kill', 'kubelet-worker', '--name', 'worker']).exited,
    }
  },
  async oci(t) {
    // The drivers' sockets get paths that are too long for a socket address.
    const dataDir = `${host.dir}/${'long'.repeat(20)}`
    const nodeMounts = [`${host.dir}/data-oci`, ...driverFiles].map((path) => `${path}:${path}`)
    const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, dataDir, nodeMounts })
    const [{ metadata }] = await cluster.client.list('nodes')
    return {
      cluster,
      node: metadata.name,
      root: `${cluster.dataDir}/nodes/${metadata.name}`,
      killKubelet: () => cluster.kill(`kubelet-${metadata.name}`),
    }
  },
}

const driver = 'csi.test'
const object = (kind, name, fields, apiVersion = 'v1') => ({ apiVersion, kind, metadata: { name }, ...fields })
const secret = (name) => ({ name, namespace: 'default' })
const size = { storage: '1Gi' }
const claimed = { persistentVolumeClaim: { claimName: 'claim' } }
const inline = { csi: { driver, readOnly: true, nodePublishSecretRef: { name: 'publish' } } }
const binding = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
const driverSpec = {
  podInfoOnMount: true,
  requiresRepublish: true,
  nodeAllocatableUpdatePeriodSeconds: 10,
  volumeLifecycleModes: ['Persistent', 'Ephemeral'],
  tokenRequests: [{ audience: 'vault' }],
}
const source = {
  driver,
  volumeHandle: 'disk',
  fsType: 'ext4',
  volumeAttributes: { tier: 'fast' },
  nodeStageSecretRef: secret('stage'),
  nodePublishSecretRef: secret('publish'),
}
const storage = [
  object('CSIDriver', driver, { spec: driverSpec }, 'storage.k8s.io/v1'),
  ...['stage', 'publish'].map((name) => object('Secret', name, { stringData: { key: name } })),
  object('PersistentVolume', 'pv', { spec: { ...binding, capacity: size, mountOptions: ['noatime'], csi: source } }),
  object('PersistentVolumeClaim', 'claim', { spec: { ...binding, resources: { requests: size } } }),
]

function driverPod(data) {
  const paths = ['/var/lib/kubelet', data, ...driverFiles, ...['/lib', '/lib64'].filter(existsSync)]
  const volumeMounts = paths.map((path, i) => ({
    name: `v${i}`,
    mountPath: path === data ? '/data' : path,
    mountPropagation: i ? 'None' : 'Bidirectional',
  }))
  const command = [process.execPath, `${checkout}dist/test/support/csi-driver.js`]
  const containers = [{ name: 'driver', image: 'busybox', command, volumeMounts, securityContext: { privileged: true } }]
  return object('Pod', 'driver', { spec: { containers, volumes: paths.map((path, i) => ({ name: `v${i}`, hostPath: { path } })) } })
}

function pod(name, volume, use = { volumeMounts: [{ name: 'v', mountPath: '/v' }] }) {
  const command = ['sh', '-c', 'trap exit TERM; sleep 999 & wait']
  const containers = [{ name: 'main', image: 'busybox', command, ...use }]
  return object('Pod', name, {
    spec: { containers, securityContext: { runAsUser: 5, fsGroup: 2000 }, volumes: [{ name: 'v', ...volume }] },
  })
}

for (const [runtime, start] of Object.entries(starters))
  t.test(runtime, { timeout: 280_000 }, async (t) => {
    const data = `${host.dir}/data-${runtime}`
    mkdirSync(data)
    const { cluster, node, root, killKubelet } = await start(t)
    const { client } = cluster
    const soon = (what, check) => until(what, check, 60_000)
    const calls = (name) =>
      readFileSync(`${data}/calls`, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
        .filter(({ method }) => method === `Node${name}Volume`)
    const drivers = async () => (await client.get(`csinode/${node}`)).spec.drivers ?? []
    const ready = (name) => cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 60_000 })
    const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', script])).stdout
    const warned = (pattern) =>
      soon(`an event matches ${pattern}`, async () => (await client.list('events')).some(({ message }) => pattern.test(message)))
    const remove = async (name) => {
      await client.delete(`pod/${name}`)
      await soon(`${name} is gone`, async () => (await client.list('pods')).every(({ metadata }) => metadata.name !== name))
    }
    const attach = async () => {
      const { metadata } = await soon('it is to be attached', async () => (await client.list('volumeattachments'))[0])
      await client.patch(
        `volumeattachment/${metadata.name}`,
        { status: { attached: true, attachmentMetadata: { lun: '3' } } },
        { subresource: 'status' },
      )
    }
    const failing = (name) => {
      writeFileSync(`${data}/fail-Node${name}Volume`, '')
      return () => rmSync(`${data}/fail-Node${name}Volume`)
    }

    await t.test('pods wait for their driver, which registers with its topology', async (t) => {
      await cluster.apply([
        ...storage,
        pod('a', claimed),
        pod('b', claimed),
        pod('inline', inline),
        pod('other', { csi: { driver: 'other.test' } }),
      ])
      await warned(/driver name csi.test not found in the list/)
      await warned(/"Ephemeral" not supported by driver other.test/)
      await cluster.apply(driverPod(data))
      const entry = await soon('it is registered', async () => (await drivers())[0])
      t.same(entry, { name: driver, nodeID: 'id-1', topologyKeys: ['csi.test/rack'], allocatable: { count: 7 } })
      t.has((await client.get(`node/${node}`)).metadata, {
        labels: { 'csi.test/rack': 'r1' },
        annotations: { 'csi.volume.kubernetes.io/nodeid': '{"csi.test":"id-1"}' },
      })
    })

    await t.test('an inline volume is published without staging', async (t) => {
      await ready('inline')
      const volumeContext = {
        'csi.storage.k8s.io/ephemeral': 'true',
        'csi.storage.k8s.io/serviceAccount.tokens': /^{"vault":{"token":"ey.*expirationTimestamp/,
      }
      t.match(calls('Publish')[0], {
        volumeId: /^csi-\w{64}$/,
        stagingPath: /^$/,
        readOnly: true,
        secrets: { key: 'publish' },
        volumeContext,
      })
      t.match(await sh('inline', 'touch /v/x 2>&1'), /Read-only/)
      t.same(calls('Stage'), [], 'the persistent volume is not attached yet')
    })

    await t.test('an attached volume is staged, published and given to the fsGroup', async (t) => {
      await attach()
      const [a] = await Promise.all(['a', 'b'].map(ready))
      const capability = { accessMode: { mode: 1 }, mount: { fsType: 'ext4', mountFlags: ['noatime'] } }
      const common = { volumeId: 'disk', publishContext: { lun: '3' }, volumeContext: { tier: 'fast' }, capability }
      t.has(calls('Stage')[0], { ...common, secrets: { key: 'stage' } })
      const targetPath = `/var/lib/kubelet/pods/${a.metadata.uid}/volumes/kubernetes.io~csi/pv/mount`
      t.has(
        calls('Publish').find(({ volumeContext }) => volumeContext['csi.storage.k8s.io/pod.name'] === 'a'),
        { ...common, targetPath, secrets: { key: 'publish' } },
      )
      await sh('a', 'echo kept >/v/file')
      t.equal(await sh('b', 'stat -c %u:%g /v/file'), '5:2000\n')
    })

    await t.test('a pending resize is completed, and volumes are published again', async (t) => {
      const published = calls('Publish').length
      await client.patch('persistentvolume/pv', { spec: { capacity: { storage: '8Gi' } } })
      await client.patch(
        'pvc/claim',
        { status: { conditions: [{ type: 'FileSystemResizePending', status: 'True' }] } },
        { subresource: 'status' },
      )
      await soon('the claim has grown', async () => (await client.get('pvc/claim')).status.capacity.storage === '8Gi')
      t.same(
        calls('Expand').map(({ capacity }) => capacity.requiredBytes),
        [8 * 2 ** 30],
      )
      t.ok(await soon('it is published again', () => calls('Publish').length > published))
    })

    await t.test('a new kubelet unmounts for a pod that is gone, and the volume is detached only then', async (t) => {
      await killKubelet()
      await Promise.all(['a', 'inline'].map(remove))
      t.same([calls('Unpublish').length, calls('Unstage')], [2, []], 'one pod still uses the volume')
      t.equal(await sh('b', 'cat /v/file'), 'kept\n')
      const heal = failing('Unpublish')
      await client.delete('pod/b', { gracePeriodSeconds: 0 })
      await warned(/TearDown failed: NodeUnpublishVolume.*planted failure/)
      await killKubelet()
      const tries = calls('Unpublish').length
      await soon('the new kubelet tries', () => calls('Unpublish').length > tries)
      t.same((await client.get(`node/${node}`)).status.volumesInUse, ['kubernetes.io/csi/csi.test^disk'])
      heal()
      await soon('it is detached', async () => (await client.list('volumeattachments')).length === 0)
      t.equal(calls('Unstage').length, 1)
      t.equal(readFileSync(`${data}/disk/file`, 'utf8'), 'kept\n')
      t.notMatch(await sh('driver', 'cat /proc/mounts'), /kubernetes.io.csi/)
    })

    await t.test('a block volume becomes a device', async (t) => {
      const block = { ...binding, volumeMode: 'Block' }
      await cluster.apply([
        object('PersistentVolume', 'raw', { spec: { ...block, capacity: size, csi: { driver, volumeHandle: 'raw' } } }),
        object('PersistentVolumeClaim', 'raw', { spec: { ...block, resources: { requests: size } } }),
        pod('raw', { persistentVolumeClaim: { claimName: 'raw' } }, { volumeDevices: [{ name: 'v', devicePath: '/dev/raw' }] }),
      ])
      await attach()
      const { uid } = (await ready('raw')).metadata
      const link = readlinkSync(`${root}/pods/${uid}/volumeDevices/kubernetes.io~csi/raw`)
      t.equal(link, `/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/publish/raw/${uid}`)
      t.equal(await sh('raw', 'stat -c "%F %t:%T" /dev/raw'), 'block special file f0:7\n')
      await remove('raw')
    })

    await t.test('the volume limit is read periodically, and at once when a full node fails a pod', async (t) => {
      const limit = async () => (await drivers())[0].allocatable.count
      writeFileSync(`${data}/limit`, '5')
      await soon('the limit is updated', async () => (await limit()) === 5)
      writeFileSync(`${data}/limit`, '4')
      await cluster.apply(pod('surplus', claimed))
      const { metadata } = await soon('it is to be attached', async () =>
        (await client.list('volumeattachments')).find(({ spec }) => spec.source.persistentVolumeName === 'pv'),
      )
      await client.patch(`volumeattachment/${metadata.name}`, { status: { attachError: { errorCode: 8 } } }, { subresource: 'status' })
      t.equal((await cluster.waitFor('pod/surplus', 'Failed')).status.reason, 'VolumeAttachmentLimitExceeded')
      t.equal(await limit(), 4)
      await remove('surplus')
    })

    await t.test('a refused volume does not hold up deletion, and a removed driver is unregistered', async (t) => {
      for (const name of ['Publish', 'Unpublish']) failing(name)
      await cluster.apply(pod('refused', inline))
      await warned(/SetUp failed for volume "v" : NodePublishVolume: rpc error: code = Internal desc = planted failure/)
      for (const name of ['refused', 'other', 'driver']) await remove(name)
      await soon('it is unregistered', async () => (await drivers()).length === 0)
      t.same([...readdirSync(`${root}/csi`), ...readdirSync(`${root}/pods`)], [])
    })
  })
