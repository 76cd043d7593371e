/** Run by device-plugins.test.ts. The plugins are in this process. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import t from 'tap'
import { ownRootOf } from '../../../../src/base/node-layout.js'
import { registrationService } from '../../../../src/kubernetes/node/kubelet/csi/messages.js'
import { kubeletService, listAndWatch, pluginService } from '../../../../src/kubernetes/node/kubelet/device-plugins/messages.js'
import { listerService } from '../../../../src/kubernetes/node/kubelet/device-plugins/pod-resources-api.js'
import { decoderOf, encoderOf } from '../../../../src/kubernetes/node/runtime/drivers/grpc.js'
import { openImageStore } from '../../../../src/library/index.js'
import { startCluster, until } from '../../../support/cluster.js'
import { writeStdoutSynchronously } from './network-state.js'

writeStdoutSynchronously()
const images = await openImageStore()
await images.import(process.env.ARCHIVE).finally(() => images.close())
// The absolute paths of the sockets are too long for a socket address, so the test uses relative paths.
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1, dataDir: `${tmpdir()}/${'c'.repeat(90)}` })
const { client } = cluster
process.chdir(`${cluster.dataDir}/nodes/node-2`)
const gpu = 'a.test/gpu'

async function startPlugin(t, socket: string, edits = {}) {
  const replies = {
    GetInfo: () => ({ type: 'DevicePlugin', name: gpu, endpoint: `/var/lib/kubelet/${socket}`, versions: ['v1beta1'] }),
    Allocate: ({ containers: [{ ids }] }) => ({ containers: [{ env: { IDS: ids.join(), OWN: 'plugin' }, ...edits }] }),
  }
  const server = new Server()
  for (const { name, methods } of [registrationService, pluginService])
    for (const [method, [received, sent]] of Object.entries(methods)) {
      const handle = ({ request }, respond) => respond(null, replies[method]?.(request) ?? {})
      server.register(`/${name}/${method}`, handle, encoderOf(sent), decoderOf(received), 'unary')
    }
  const list = (stream) => stream.write({ devices: ['a', 'b'].map((id) => ({ id, health: 'Healthy' })) })
  server.register(listAndWatch.path, list, encoderOf(listAndWatch.response), decoderOf({}), 'serverStream')
  await promisify(server.bindAsync).call(server, `unix:${socket}`, ServerCredentials.createInsecure())
  t.teardown(() => server.forceShutdown())
  return server
}

/** Calls a gRPC method on the kubelet.sock in `directory`. It sends the socket's path as the authority, as older versions of grpc-go do. */
async function callKubelet(directory: string, { name, methods }, method: string, request: object) {
  const socket = `${directory}/kubelet.sock`
  await until(`${socket} exists`, () => existsSync(socket))
  const grpc = new Client(`unix:${socket}`, credentials.createInsecure(), { 'grpc.default_authority': `/var/lib/kubelet/${socket}` })
  const [sent, received] = methods[method]
  const call = promisify(grpc.makeUnaryRequest).bind(grpc)
  return call(`/${name}/${method}`, encoderOf(sent), decoderOf(received), request).finally(() => grpc.close())
}

const register = (fields = {}) =>
  callKubelet('device-plugins', kubeletService, 'Register', { version: 'v1beta1', endpoint: 'a.sock', resource: gpu, ...fields })
const allocatable = async (node = 'node-2') => (await client.get(`node/${node}`)).status.allocatable[gpu]

function create(name: string) {
  const command = ['sh', '-c', 'echo $(IDS) $OWN $CDI `cat /driver` `head -c 3 /dev/card | wc -c`; exec sleep 999']
  const container = { name: 'c', image: 'busybox', imagePullPolicy: 'Never', command, env: [{ name: 'OWN', value: 'pod' }] }
  const spec = { containers: [{ ...container, resources: { limits: { [gpu]: '1' } } }], terminationGracePeriodSeconds: 0 }
  return cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
}

const outputOf = (name: string) => until(`pod ${name} has printed`, async () => /^[ab] .*/m.exec(await client.logs(`pod/${name}`))?.[0])

await t.test('a bad registration is refused', async (t) => {
  await t.rejects(register({ version: 'v1alpha' }), /"v1alpha" is not supported/)
  await t.rejects(register({ resource: 'cpu' }), /ResourceName "cpu" is invalid/)
  await t.rejects(register({ endpoint: '../a.sock' }), /beside kubelet.sock/)
})

await t.test('containers get their devices, and keep them when the kubelet crashes', async (t) => {
  writeFileSync('device-plugins/driver', 'mounted')
  mkdirSync(`${ownRootOf('.')}/etc/cdi`, { recursive: true })
  const spec = { kind: gpu, devices: [{ name: 'all', containerEdits: { env: ['CDI=cdi'] } }] }
  writeFileSync(`${ownRootOf('.')}/etc/cdi/a.json`, JSON.stringify(spec))
  const edits = {
    mounts: [{ hostPath: '/var/lib/kubelet/device-plugins/driver', containerPath: '/driver', readOnly: true }],
    devices: [{ hostPath: '/dev/zero', containerPath: '/dev/card', permissions: 'rw' }],
  }
  await startPlugin(t, 'device-plugins/a.sock', { ...edits, cdiDevices: [{ name: `${gpu}=all` }] })
  await register()
  await create('first')
  t.equal(await outputOf('first'), 'a pod cdi mounted 3')
  t.strictSame([await allocatable('node-1'), await allocatable()], [undefined, '2'])
  await cluster.kill('kubelet-node-2')
  await until("the plugin's socket is removed", () => !existsSync('device-plugins/a.sock'))
  await startPlugin(t, 'device-plugins/b.sock', { ...edits, annotations: { 'cdi.k8s.io/a': `${gpu}=all`, 'a.test/b': 'c' } })
  await until('the plugin registers', () => register({ endpoint: 'b.sock' }))
  await create('second')
  t.equal(await outputOf('second'), 'b pod cdi mounted 3')
  const { pod } = await callKubelet('pod-resources', listerService, 'Get', { name: 'first', namespace: 'default' })
  t.strictSame(pod.containers, [{ name: 'c', devices: [{ resource: gpu, ids: ['a'] }] }])
})

await t.test('a reset removes the resource of a plugin that has gone', async (t) => {
  await cluster.reset()
  t.equal(await allocatable(), undefined)
})

await t.test('a plugin in plugins_registry provides devices as long as its socket exists', async (t) => {
  await startPlugin(t, 'plugins_registry/a.sock', { cdiDevices: [{ name: `${gpu}=missing` }] })
  await create('third')
  const isReported = ({ message }) => message.includes(`unresolvable CDI devices ${gpu}=missing`)
  await until('the missing CDI device is reported', async () => (await client.list('events')).some(isReported))
  await cluster.reset()
  t.equal(await allocatable(), '2', 'a reset keeps a plugin that still runs')
  rmSync('plugins_registry/a.sock')
  await until('no device is allocatable', async () => (await allocatable()) === '0')
})
