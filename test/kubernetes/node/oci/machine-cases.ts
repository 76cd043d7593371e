/** Run by machine.test.ts, once for each kind of user. */
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import t from 'tap'
import { forgetInheritedPaths } from '../../../../src/cluster/threads/drivers/inherit-paths.js'
import { hasKeptFiles } from '../../../../src/cluster/threads/drivers/kept-files.js'
import { createCluster, openImageStore } from '../../../../src/library/index.js'
import { eventually, pod, userOf } from '../../../support/network-cluster.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const options = { runtime: 'oci', nodes: 2, replicas: 1, dataDir: `${tmpdir()}/cluster` }
let cluster = await createCluster(options)
t.teardown(() => cluster.stop())
const { kubectl, create } = userOf(cluster)
const sh = (name, script) => kubectl(`exec ${name} -- sh -c`, script)
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)

/** Returns the cluster's warnings about paths. */
async function restart(whileStopped = () => {}) {
  await cluster.stop()
  await whileStopped()
  const warnings = []
  cluster = await createCluster({ ...options, onLog: ({ actor, message }) => actor === 'cluster' && warnings.push(message) })
  return warnings.filter((message) => /path/i.test(message))
}

/** Each mount is a volumeMount with the hostPath's `path` and `type`. */
function mounting(name, mounts, { script = '', container = {}, ...spec } = {}) {
  const volumes = mounts.map(({ path, type }, i) => ({ name: `v${i}`, hostPath: { path, type } }))
  const volumeMounts = mounts.map(({ path, type: _, ...mount }, i) => ({ name: `v${i}`, mountPath: path, ...mount }))
  const command = ['sh', '-ec', `${script}\nexec sleep 3000`]
  const common = { nodeName: 'node-1', terminationGracePeriodSeconds: 0, volumes }
  return pod(name, { image: 'busybox', imagePullPolicy: 'Never', command, volumeMounts, ...container }, { ...common, ...spec })
}

async function start(t, ...pods) {
  await create(...pods)
  for (const { metadata } of pods)
    await eventually(t, () => kubectl(`describe pod ${metadata.name}`), /ContainersReady +True/, `${metadata.name} starts`)
}

test("pods find their node's logs through each path that leads to them", async (t) => {
  const mounts = [
    { path: '/var/log/' },
    { path: '/var/log/pods', type: 'Directory', mountPath: '/pods', readOnly: true },
    { path: '/', mountPath: '/host', readOnly: true, mountPropagation: 'HostToContainer' },
    { path: '/var', mountPath: '/sub', subPath: 'log/pods' },
  ]
  await start(t, mounting('shipper', mounts), mounting('other', mounts, { nodeName: 'node-2' }))
  await start(t, mounting('talker', [], { script: 'echo hello' }))
  const id = (await kubectl('get pod talker -o jsonpath={..containerID}')).split('//')[1]
  const files = ['/var/log/pods', '/pods', '/host/var/log/pods', '/sub'].map((root) => `${root}/default_talker_*/talker/0.log`)
  const read = `cat ${files.join(' ')} /var/log/containers/talker_default_talker-${id}.log`
  await eventually(t, () => sh('shipper', read), /^(\S+Z stdout F hello\n?){5}$/, 'in CRI format')
  t.match(await sh('other', 'ls /var/log/pods'), /^default_other_\S+$/, 'and only those')

  t.equal(await sh('shipper', 'echo 1 >/var/log/positions.db; cat /host/var/log/positions.db'), '1', '/var/log is writable')
  t.notOk(existsSync('/var/log/positions.db'))
  t.notMatch(await sh('other', 'ls /var/log'), /positions/)
  t.equal(await sh('shipper', 'ls -A /var/log'), 'containers\npods\npositions.db', "the machine's logs are not there")
  t.match(await sh('shipper', 'touch /host/var/log/x /host/var/log/pods/x'), /Read-only[\s\S]*Read-only/)

  await kubectl('delete pod talker')
  await eventually(
    t,
    () => sh('shipper', 'ls /var/log/pods /var/log/containers'),
    /^(?![\s\S]*talker)[\s\S]*shipper/,
    'logs go with the pod',
  )
})

test('the mounts of common log shippers and node agents start', async (t) => {
  const readOnly = (path, more = {}) => ({ path, mountPath: `/host${path}`, readOnly: true, ...more })
  const mounts = [
    ...['/var/lib/docker/containers', '/run/log/journal', '/var/log/journal', '/dev/disk', '/var/run', '/var/lib/'].map((path) => ({
      path,
      mountPath: `/m/${path.replaceAll('/', '-')}`,
    })),
    readOnly('/etc/machine-id', { type: 'File' }),
    readOnly('/proc'),
    readOnly('/sys', { mountPropagation: 'HostToContainer' }),
    readOnly('/sys/fs/cgroup', { mountPath: '/cgroup' }),
    readOnly('/', { mountPath: '/rootfs', mountPropagation: 'HostToContainer' }),
    { path: '/var/run/troupe-agent', type: 'DirectoryOrCreate', mountPath: '/sockets' },
    { path: '/var/lib/troupe-agent', mountPath: '/state' },
    // The token is mounted below it.
    { path: '/var/run' },
  ]
  await start(t, mounting('agent', mounts, { hostPID: true, hostNetwork: true, script: 'echo a >/sockets/a; echo b >/state/b' }))
  const read = 'cat /m/-var-run/troupe-agent/a /rootfs/run/troupe-agent/a /m/-var-lib-/troupe-agent/b'
  await eventually(t, () => sh('agent', read), /^a\na\nb$/, 'and agree')
  const roots = ['/proc/1/root', '/host/proc/1/root', '/rootfs/proc/1/root', '/rootfs']
  t.equal(await sh('agent', `ls -d ${roots.map((root) => `${root}${options.dataDir}/pki`).join(' ')} 2>/dev/null; echo end`), 'end')
  t.equal(await sh('agent', 'cat /rootfs/etc/os-release'), readFileSync('/etc/os-release', 'utf8').trim())
  t.match(await sh('agent', 'cat /host/proc/meminfo /rootfs/proc/meminfo /rootfs/etc/hosts'), /MemTotal[\s\S]*MemTotal[\s\S]*localhost/)
})

test("a privileged pod that enters process 1 is not on the user's machine", async (t) => {
  const mine = `${tmpdir()}/entered`
  writeFileSync(mine, 'private')
  await start(t, mounting('enter', [], { container: { securityContext: { privileged: true } }, hostPID: true }))
  const attempt = (command) => sh('enter', `${command} 2>&1; true`)
  for (const root of ['/proc/1/root', '/proc/1/cwd'])
    t.equal(await attempt(`ls -A ${root}/ ${root}/covered | xargs`), `${root}/: covered ${root}/covered:`, root)
  t.match(await attempt('touch /proc/1/root/new'), /Read-only file system/)
  t.match(await attempt(`nsenter -t 1 -m -- cat ${mine}`), /execute 'cat': No such file/)
  for (const [flag, kind] of Object.entries({ n: 'net', u: 'uts' }))
    t.not(await attempt(`nsenter -t 1 -${flag} -- readlink /proc/self/ns/${kind}`), readlinkSync(`/proc/self/ns/${kind}`), kind)
  await kubectl('delete pod enter')
})

test("a privileged pod that mounts the node's root reaches none of the user's files", async (t) => {
  const mine = `${tmpdir()}/mine`
  mkdirSync(mine)
  writeFileSync(`${mine}/key`, 'private')
  const mounts = [
    { path: '/', mountPath: '/host' },
    { path: '/dev' },
    { path: '/swapped', type: 'DirectoryOrCreate', mountPath: '/swapped' },
  ]
  const spec = mounting('root', mounts, { container: { securityContext: { privileged: true } }, hostIPC: true })
  const swap = `mkdir -p /host${mine}; touch /host${mine}/own; rmdir /host/swapped; ln -s ${mine} /host/swapped`
  const volumeMounts = [{ name: 'v0', mountPath: '/host' }]
  spec.spec.initContainers = [{ name: 'swap', image: 'busybox', imagePullPolicy: 'Never', command: ['sh', '-ec', swap], volumeMounts }]
  spec.metadata.annotations = { 'kubectl.kubernetes.io/default-container': 'root' }
  await start(t, spec)
  t.equal(await sh('root', `ls /swapped/; ls /host${mine}; ls /host${tmpdir()}`), 'own\nown\nmine', 'a link leads to the node')
  const table = (await sh('root', 'cat /proc/mounts')).split('\n').map((line) => line.split(' '))
  const writable = table.filter(([, path, , flags]) => /^\/host(?!\/var\/l)/.test(path) && flags.startsWith('rw'))
  t.strictSame(
    writable.map(([, path]) => path),
    ['/host', '/host/dev/shm'],
  )
  t.equal(await sh('root', 'touch /dev/shm/troupe-test >/dev/null; ls /host/dev/shm'), 'troupe-test', "hostIPC is the node's")
  t.notOk(existsSync('/dev/shm/troupe-test'))
  t.strictSame(readdirSync(mine), ['key'])
  await kubectl('delete pod root')
})

test("a hostPath is the node's own", async (t) => {
  const data = { path: '/troupe-data/db', mountPath: '/data' }
  const writes = [data, { path: '/usr/troupe.conf', type: 'FileOrCreate', mountPath: '/conf' }]
  await start(t, mounting('writer', writes, { script: 'echo kept >>/data/x; chown 999 /data; chmod 700 /data; touch /tmp/done' }))
  await eventually(t, () => sh('writer', 'ls /tmp'), /done/, 'the directory belongs to another user')
  const reads = [
    { path: '/', mountPath: '/a', subPath: 'troupe-data/db' },
    { path: '/troupe-data/db/x', type: 'File', mountPath: '/b' },
    { path: '/troupe-data/db/new', type: 'DirectoryOrCreate', mountPath: '/c' },
    { path: '/usr', mountPath: '/d', subPath: 'troupe-sub' },
    { path: `${tmpdir()}/on-host`, mountPath: '/e' },
  ]
  const missing = mounting('missing', [{ ...data, type: 'Directory' }], { nodeName: 'node-2' })
  await create(missing)
  await start(t, mounting('reader', reads))
  t.equal(await sh('reader', 'cat /a/x /b; touch /c/y /d/z; ls /a/new'), 'kept\nkept\ny')
  t.strictSame(['/troupe-data', '/usr/troupe.conf', '/usr/troupe-sub', `${tmpdir()}/on-host`].filter(existsSync), [])
  await eventually(t, () => kubectl('describe pod missing'), /check failed: \/troupe-data\/db is not a directory/, 'another node lacks it')
  await kubectl('delete pod missing reader agent other shipper')
  await restart()
  await eventually(t, () => sh('writer', 'cat /data/x'), /^kept\nkept$/, 'it survives a restart')
})

test('an older data directory keeps the paths that its objects use, and only those', async (t) => {
  const [used, planned, later] = ['used', 'planned', 'later'].map((name) => `${tmpdir()}/${name}`)
  for (const folder of [used, planned, later]) mkdirSync(folder)
  for (const folder of [used, planned, later]) writeFileSync(`${folder}/note`, 'machine')
  const metadata = { name: 'idle', labels: { app: 'idle' } }
  const template = { metadata, spec: mounting('idle', [{ path: planned, readOnly: true }]).spec }
  await create({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas: 0, selector: { matchLabels: metadata.labels }, template },
  })
  await start(t, mounting('old', [{ path: used, mountPath: '/v' }]))
  t.strictSame(await restart(), [], 'a new directory inherits nothing')

  const stateFile = `${options.dataDir}/state.json`
  const { inheritedPaths: _, ...olderState } = JSON.parse(readFileSync(stateFile, 'utf8'))
  const notice = `: ${used}, ${planned} (read-only). Drop`
  t.match(await restart(() => writeFileSync(stateFile, JSON.stringify(olderState))), [notice])
  await eventually(t, () => sh('old', 'cat /v/note && touch /v/new'), /^machine$/, 'the pod has its files')
  t.ok(existsSync(`${used}/new`))
  await start(t, mounting('new', [{ path: later }, { path: planned }]))
  t.match(await sh('new', `ls ${later}; cat ${planned}/note; touch ${planned}/new`), /^machine.*Read-only/s)

  t.match(await restart(), [notice], 'the list is remembered, and does not grow')
  t.strictSame(await restart(() => forgetInheritedPaths(options.dataDir)), [])
  await kubectl('delete pod old new')
})

test('the pool passes on no cluster whose pods have left files, and a removed node takes its files along', async (t) => {
  const fresh = await createCluster({ runtime: 'oci', nodes: 1, replicas: 1 })
  t.teardown(() => fresh.stop())
  const run = async (name, script, volume, nodeName = 'node-1') => {
    const container = { volumeMounts: [{ name: 'v', mountPath: '/v' }], command: ['sh', '-c', script] }
    await fresh.apply(mounting(name, [], { container, volumes: [{ name: 'v', ...volume }], restartPolicy: 'Never', nodeName }))
    await fresh.waitFor(`pod/${name}`, ({ status }) => status.phase === 'Succeeded', { timeoutMs: 60_000 })
  }
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  await fresh.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec: claim })
  const claimed = { persistentVolumeClaim: { claimName: 'data' } }
  for (const [name, volume] of Object.entries({ claim: claimed, scratch: { emptyDir: {} } })) await run(`idle-${name}`, 'true', volume)
  t.equal(await hasKeptFiles(fresh), false)
  await run('writer', 'touch /v/file', claimed)
  t.equal(await hasKeptFiles(fresh), true, 'a claim')
  const { path } = (await fresh.client.list('persistentvolumes'))[0].spec.hostPath
  await run('by-path', 'rm /v/file', { hostPath: { path } })
  t.equal(await hasKeptFiles(fresh), true, 'a hostPath')

  for (const name of ['first', 'second']) {
    await fresh.nodes.add({ name: 'extra' })
    await t.resolves(run(name, 'mkdir /v/once', { hostPath: { path: '/data' } }, 'extra'), name)
    await fresh.nodes.remove('extra')
  }
})

test('the kubelet serves measurements with the labels of cAdvisor', async (t) => {
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  const container = {
    resources: { limits: { cpu: '100m', memory: '128Mi' } },
    readinessProbe: { exec: { command: ['true'] }, timeoutSeconds: 60 },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const script = 'dd if=/dev/zero of=/file bs=1M count=8 conv=fsync; nslookup kubernetes || true; sleep 3000 &'
  const volumes = [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claim } } }]
  await start(t, mounting('busy', [], { script: `${script}\necho done`, container, volumes }))
  await eventually(t, () => kubectl('logs busy'), /done$/, 'the pod has done its work')
  const get = (path) => kubectl(`get --raw /api/v1/nodes/node-1/proxy${path}`)
  const text = (await Promise.all(['/metrics/cadvisor', '/metrics', '/metrics/probes'].map(get))).join('\n')
  const value = (name, label = 'container="busy"') => {
    const found = new RegExp(`^${name}\\{[^}]*${label}[^}]*\\} (\\S+)`, 'm').exec(text)
    return found ? Number(found[1]) : undefined
  }
  t.match(text, /^container_memory_rss\{container="busy",id="\/kubepods\/pod[\w-]+\/(\w{64})",image="[^"]+busybox:latest",name="\1",/m)
  for (const name of ['memory_rss', 'memory_cache', 'memory_usage_bytes', 'last_seen', 'start_time_seconds', 'file_descriptors'])
    t.ok(value(`container_${name}`) > 0, name)
  t.ok(value('container_processes') >= 2 && value('container_threads') >= 2)
  t.equal(value('container_spec_memory_limit_bytes'), 128 << 20)
  t.ok(value('container_fs_usage_bytes') >= 8 << 20)
  t.ok(value('container_network_transmit_bytes_total', 'interface="eth0".*pod="busy"') > 0)
  t.equal(value('container_network_transmit_bytes_total'), undefined, "traffic is the pod's, not a container's")
  t.ok(value('prober_probe_total', 'pod="busy".*probe_type="Readiness",result="successful"') > 0)
  t.ok(value('kubelet_volume_stats_capacity_bytes', 'persistentvolumeclaim="busy-data"') > 0)
  t.ok(value('kubelet_runtime_operations_total', 'start_container') > 0)
  const limitsCpu = !/CPU is not limited/.test(await kubectl('describe pod busy'))
  t.equal(value('container_spec_cpu_quota'), limitsCpu ? 10_000 : undefined)
  for (const name of ['cpu_cfs_throttled_periods_total', 'oom_events_total'])
    t.equal(value(`container_${name}`) !== undefined, limitsCpu, name)
  const summary = JSON.parse(await get('/stats/summary')).pods.find(({ podRef }) => podRef.name === 'busy')
  t.match(summary, { network: { name: 'eth0' }, volume: [{ pvcRef: { name: 'busy-data' }, inodes: Number }] })
  t.ok(summary.containers[0].rootfs.usedBytes >= 8 << 20)
})
