/** Run by machine.test.ts, once for each kind of user. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import t from 'tap'
import { createCluster, openImageStore } from '../../../src/index.js'
import { eventually, pod, userOf } from '../../support/network-cluster.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const isRoot = process.getuid() === 0
const options = { runtime: 'oci', nodes: 2, replicas: 1, dataDir: `${tmpdir()}/cluster` }
let cluster = await createCluster(options)
t.teardown(() => cluster.stop())
const { kubectl, create } = userOf(cluster)
const sh = (name, script) => kubectl(`exec ${name} -- sh -c`, script)
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
/** Root would create these tests' paths on the machine. */
const rootlessTest = (name, body) => isRoot || test(name, body)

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
  const seen = (await sh('shipper', 'ls -A /var/log')).split('\n')
  t.has(new Set(seen), new Set(readdirSync('/var/log')), "the machine's own logs stay visible")
  t.match(await sh('shipper', 'touch /host/var/log/x /host/var/log/pods/x'), /Read-only[\s\S]*Read-only/)

  await kubectl('delete pod talker')
  await eventually(
    t,
    () => sh('shipper', 'ls /var/log/pods /var/log/containers'),
    /^(?![\s\S]*talker)[\s\S]*shipper/,
    'logs go with the pod',
  )
})

rootlessTest('the mounts of common log shippers and node agents start', async (t) => {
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
  t.equal(await sh('agent', 'cat /rootfs/etc/passwd'), readFileSync('/etc/passwd', 'utf8').trim())
})

rootlessTest("a hostPath that the user cannot create is the node's own", async (t) => {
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
  t.strictSame(['/troupe-data', '/usr/troupe.conf', '/usr/troupe-sub'].filter(existsSync), [])
  t.ok(existsSync(`${tmpdir()}/on-host`), "a path that the user can create is the machine's")
  await eventually(t, () => kubectl('describe pod missing'), /check failed: \/troupe-data\/db is not a directory/, 'another node lacks it')
  await kubectl('delete pod missing reader agent other shipper')
  await cluster.stop()
  cluster = await createCluster(options)
  await eventually(t, () => sh('writer', 'cat /data/x'), /^kept\nkept$/, 'it survives a restart')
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
