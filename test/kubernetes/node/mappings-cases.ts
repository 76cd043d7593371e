/** Run by mappings.test.ts, in a home directory and a network of its own. */
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { dirname } from 'node:path'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { createCluster, openImageStore } from '../../../src/library/index.js'
import { startCluster, until } from '../../support/cluster.js'
import { eventually, fromHost, nodePortService, pod, userOf } from '../../support/network-cluster.js'
import { nodeProgramMount } from '../../support/oci.js'
import { troupe } from '../../support/troupe.js'

const home = process.cwd()
const isRoot = process.getuid() === 0
// Pods reach the machine by another route if it has an outside address. The run as root adds such an address, so both routes are tested.
if (isRoot)
  execFileSync(findTool('ip'), ['-batch', '-'], {
    input: 'link add lan up type veth peer name far\nlink set far up\naddr add 192.0.2.1/24 dev lan\n',
  })
const files = {
  'project/note': 'project ',
  'other/note': 'other ',
  'fixed/note': 'fixed ',
  'volumes/photos/note': 'photo ',
  single: 'single ',
  'tools/note': 'tools ',
  'profiles/no-mkdir.json': '{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir","mkdirat"],"action":"SCMP_ACT_ERRNO"}]}',
}
for (const [path, text] of Object.entries(files)) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}
await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, {
  runtime: 'oci',
  nodes: 2,
  replicas: 1,
  addons: 'ingress,cloud',
  publish: ['0:30080', '0:53/udp', '8001:81@node-1', '8002:81@node-2', '0.0.0.0:8003:82', '8004:82@node-1', '8005:80', '8006:83'],
  nodeMounts: [
    'project:/troupe-test/project',
    'other:/troupe-test/project@node-2',
    'fixed:/troupe-test/project/in/fixed:ro',
    'single:/var/run/troupe-test',
    'profiles:/var/lib/kubelet/seccomp/profiles',
    'volumes:/var/local-path-provisioner',
    'tools:/tools',
    `${process.env.KUBECTL}:/kubectl:ro`,
    nodeProgramMount,
  ],
})
const { kubectl, create } = userOf(cluster)
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const object = (kind, name, spec) => ({ apiVersion: 'v1', kind, metadata: { name }, spec })
const onHost = (path) => ({ hostPath: { path } })

/** A pod that runs a script with the volume at /v. */
function scriptPod(name, script, volume, { mount = {}, container = {}, ...spec } = {}) {
  const volumeMounts = [{ name: 'v', mountPath: '/v', ...mount }]
  return pod(
    name,
    { image: 'busybox', command: ['sh', '-c', `exec 2>&1; ${script}`], volumeMounts, ...container },
    { nodeName: 'node-1', restartPolicy: 'Never', volumes: [{ name: 'v', ...volume }], ...spec },
  )
}
const prints = (t, name, pattern) => eventually(t, () => kubectl(`logs ${name}`), pattern, name)

test('published ports reach NodePorts, host ports, load balancers and the Ingress', async (t) => {
  const httpd = (name, ports = []) => ({
    image: 'busybox',
    command: ['sh', '-c', `cd /tmp; echo -n ${name} >index.html; exec httpd -f -p 82`],
    ports,
  })
  const echo = "s = dgram.createSocket('udp4', (data, from) => s.send(data, from.port, from.address)).bind(5353)"
  const container = { ports: [{ containerPort: 5353, hostPort: 53, protocol: 'UDP' }] }
  await create(
    ...[1, 2].map((n) => pod(`web${n}`, httpd(`web${n}`, [{ containerPort: 82, hostPort: 81 }]), { nodeName: `node-${n}` })),
    pod('agent', httpd('agent'), { nodeName: 'node-2', hostNetwork: true }),
    scriptPod('echo', `chroot /v ${process.execPath} -e "${echo}"`, onHost('/'), { container, nodeName: 'node-2' }),
    nodePortService('web1', { port: 82, nodePort: 30_080 }),
  )
  await kubectl('expose pod web2 --type=LoadBalancer --port=83 --target-port=82')
  await kubectl('create ingress web --default-backend=web1:82')
  const [tcp, udp] = cluster.publishedPorts
  const served = { [tcp.hostPort]: /^web1$/, 8001: /^web1$/, 8002: /^web2$/, 8003: /^agent$/, 8005: /^web1$/, 8006: /^web2$/ }
  for (const [port, body] of Object.entries(served)) await eventually(t, () => fromHost(port), body, `port ${port}`)
  await t.rejects(fromHost(8004), 'only the named node is tried')
  await t.rejects(fromHost(30_080), "the NodePort's number stays free")
  await t.rejects(fetch('http://127.0.0.2:8001'), 'the default address is 127.0.0.1')
  t.equal(await (await fetch('http://127.0.0.2:8003')).text(), 'agent')
  let reply = ''
  const socket = createSocket('udp4', (data) => (reply = String(data))).unref()
  await eventually(t, async () => socket.send('ping', udp.hostPort, '127.0.0.1') ?? reply, /^ping$/, 'UDP')
  t.notMatch(await kubectl('get events'), 'FailedToBindAddress')

  // The pods respond with 404, and the machine with 418.
  const registry = createServer((_, response) => response.writeHead(418).end()).unref()
  const pulls = async (name, pattern) => {
    await create(pod(name, { image: `localhost:30080/${name}` }))
    await eventually(t, () => kubectl(`get events --field-selector involvedObject.name=${name}`), pattern, `a pull ${name}`)
  }
  await pulls('from-node-port', /not found|404/)
  await once(registry.listen(30_080, '127.0.0.1'), 'listening')
  await pulls('from-machine', /Teapot|HTTP 418/)
  if (!isRoot)
    await t.rejects(createCluster({ runtime: 'oci', publish: ['80'] }), { code: 'ListenFailed', message: /root.*--publish 8080:80/ })
})

test('a pod manages a second cluster, and reaches no other port of the loopback', async (t) => {
  t.match(await troupe(['up', '--name=second', '--runtime=sim', '--nodes=0', '--replicas=1', '--ephemeral', '-d']), { code: 0 })
  t.teardown(() => troupe(['down', '--name=second']))
  writeFileSync('tools/internal', (await troupe(['kubeconfig', '--name=second', '--internal'])).stdout)
  const server = createServer((_, response) => response.end('reached')).unref()
  await once(server.listen(7001, '127.0.0.1'), 'listening')
  const script = `/v/kubectl --kubeconfig /v/tools/internal create namespace made; wget -qO- host.k3d.internal:7001`
  // kubectl may be linked dynamically.
  const paths = Object.entries({ v: '/', lib: '/lib', lib64: '/lib64' }).filter(([, path]) => existsSync(path))
  const volumes = paths.map(([name, path]) => ({ name, ...onHost(path) }))
  const volumeMounts = paths.map(([name]) => ({ name, mountPath: `/${name}`, readOnly: true }))
  await create(scriptPod('manager', script, {}, { volumes, container: { volumeMounts } }))
  await prints(t, 'manager', /^namespace\/made created\nwget: (?!bad address)/)
  t.match(await kubectl('get namespace made'), 'NotFound')
})

test('pods see node mounts through hostPath volumes, and read-only mounts stay read-only', async (t) => {
  const project = onHost('/troupe-test/project')
  const seccompProfile = { type: 'Localhost', localhostProfile: 'profiles/no-mkdir.json' }
  await create(
    scriptPod('nested', 'cd /v; cat note in/fixed/note; touch new in/fixed/new', project),
    scriptPod('own', 'cat /v/note', project, { nodeName: 'node-2' }),
    scriptPod('sub-path', 'cat /v/note; touch /v/new', project, { mount: { subPath: 'in/fixed' } }),
    scriptPod('parent', 'cd /v; cat troupe-test/project/note run/troupe-test', onHost('/')),
    scriptPod('file', 'cat /v; mkdir /a', onHost('/run/troupe-test'), { securityContext: { seccompProfile } }),
    scriptPod('missing', 'true', onHost('/troupe-test/project/in/fixed/new')),
  )
  await prints(t, 'nested', /^project fixed touch: in\/fixed\/new: Read-only/)
  await prints(t, 'own', /^other$/)
  await prints(t, 'sub-path', /^fixed touch.*Read-only/)
  await prints(t, 'parent', /^project single$/)
  await prints(t, 'file', /^single mkdir.*not permitted/)
  await eventually(t, () => kubectl('get events'), /cannot create \S+new: the node mounts \S+ read-only/, 'a missing path')
  t.strictSame(['project/new', '/troupe-test', '/run/troupe-test'].map(existsSync), [true, false, false])
})

test("volumes use the mounts, and nothing removes the user's files", async (t) => {
  const [accessModes, capacity] = [['ReadWriteOnce'], { storage: '1Mi' }]
  const claim = (name, more = {}) => object('PersistentVolumeClaim', name, { accessModes, resources: { requests: capacity }, ...more })
  const volume = (name, more) => object('PersistentVolume', name, { accessModes, capacity, ...more })
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/os', operator: 'Exists' }] }] } }
  const claimRef = { namespace: 'default', name: 'gone', uid: 'gone' }
  await create(
    volume('local', { local: { path: '/troupe-test/project/in/fixed' }, nodeAffinity }),
    volume('photos', { ...onHost(`${home}/volumes/photos`), claimRef, persistentVolumeReclaimPolicy: 'Delete' }),
    claim('local', { storageClassName: '', volumeName: 'local' }),
    claim('dynamic'),
    scriptPod('local', 'cat /v/note; touch /v/new', { persistentVolumeClaim: { claimName: 'local' } }),
    scriptPod('dynamic', 'echo saved >/v/data; cat /v/data', { persistentVolumeClaim: { claimName: 'dynamic' } }, { nodeName: '' }),
  )
  await prints(t, 'local', /^fixed touch.*Read-only/)
  await prints(t, 'dynamic', /^saved$/)
  const directory = `volumes/${await kubectl('get pvc dynamic -o jsonpath={.spec.volumeName}')}`
  t.ok(existsSync(`${directory}/data`))
  await kubectl('delete pod,pvc dynamic')
  await until('the volume goes with its claim', () => !existsSync(directory))
  await eventually(t, () => kubectl('get pv photos'), /NotFound|Failed/, "the user's volume is released")
  await cluster.reset()
  await cluster.stop()
  for (const [path, text] of Object.entries(files)) t.equal(readFileSync(path, 'utf8'), text)
  t.strictSame(readdirSync('fixed'), ['note'])
})
