/** A runtime server with three small images, and shorthands for pods and containers on it. */
import { randomUUID } from 'node:crypto'
import { chmodSync, mkdtempSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { resolveOptions } from '../../../../src/cluster/config/options.js'
import { podNetworkConfig, withPodNetwork } from '../../../../src/cluster/threads/topology/pod-network.js'
import { openImageStore } from '../../../../src/kubernetes/images/drivers/store.js'
import { connectOciRuntime } from '../../../../src/kubernetes/node/runtime/drivers/oci/client.js'
import { startOciServer } from '../../../../src/kubernetes/node/runtime/drivers/oci/launch.js'
import { probeOci } from '../../../../src/kubernetes/node/runtime/drivers/oci/probe.js'
import { until } from '../../../support/cluster.js'
import { buildImage, ociArchiveOf } from '../../../support/image-builder.js'
import { baseLayer } from '../../../support/image-recipes.js'

const appFiles = [
  { name: 'accounts', content: 'root:x:0:0::/root:\napp:x:1000:1001::/home/app:\n' },
  { name: 'etc/passwd', type: 'symlink', linkname: '/accounts' },
  { name: 'etc/group', content: 'app:x:1001:\nstaff:x:50:other,app\n' },
  { name: 'data/seed', content: 'seed\n' },
]
const appConfig = {
  Entrypoint: ['echo', 'entry'],
  Cmd: ['cmd'],
  Env: ['A=image', 'B=image'],
  User: 'app',
  WorkingDir: '/data',
  StopSignal: 'SIGUSR1',
  Volumes: { '/data': {} },
}
const store = openImageStore()
await store.import(Readable.from([await ociArchiveOf(await buildImage([baseLayer()]), ['busybox:latest'])]))
await store.import(Readable.from([await ociArchiveOf(await buildImage([baseLayer(), appFiles], { config: appConfig }), ['app:latest'])]))
// So many layers that their names exceed the 256 bytes of a mount option. The last one removes a file.
const manyLayers = [baseLayer(), appFiles, ...Array.from({ length: 100 }, (_, n) => [{ name: `data/${n}` }]), [{ name: 'data/.wh.0' }]]
await store.import(Readable.from([await ociArchiveOf(await buildImage(manyLayers), ['layered:latest'])]))
await store.close()

// The name has the characters that shells and mount options give a meaning to.
export const directory = mkdtempSync(join(homedir(), "it's a,b:$c-"))
const socket = join(homedir(), 'runtime.sock')
const network = {
  ...podNetworkConfig(withPodNetwork(resolveOptions({ nodes: 1 })), { port: 6443, runtimeSocket: socket }),
  hasProxies: false,
}
const node = network.nodes[0].name
export const probe = await probeOci()
if (!probe.setup) throw new Error(probe.problems.join('; '))
export const server = await startOciServer({ socket, directory: join(directory, 'runtime'), setup: probe.setup, network })
export const connect = () => connectOciRuntime({ socket, node })
export const runtime = connect()

let pods = 1
export function pod(more = {}, client = runtime) {
  const ip = `10.244.1.${++pods}`
  return client.runSandbox({
    node,
    namespace: 'default',
    name: 'p',
    uid: randomUUID(),
    attempt: 0,
    hostname: 'web',
    ip,
    hostNetwork: false,
    labels: {},
    ...more,
  })
}
export const defaultPod = await pod()

export async function start(script, { sandbox = defaultPod, security = {}, ...more } = {}) {
  const id = await runtime.createContainer(sandbox, {
    ...{ name: 'c', attempt: 0, image: 'busybox', command: ['sh', '-c', script], args: [], env: [], mounts: [], labels: {} },
    ...{ stdin: false, stdinOnce: false, tty: false, terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File' },
    logPath: join(directory, `${randomUUID()}.log`),
    security: { supplementalGroups: [], addCapabilities: [], dropCapabilities: [], ...security },
    ...more,
  })
  await runtime.startContainer(id)
  return id
}

async function inspect(id) {
  const { state, logPath, user } = (await runtime.list()).containers.find((container) => container.id === id)
  return {
    ...state,
    user,
    log: readFileSync(logPath, 'utf8')
      .replace(/^\S+ \S+ \S /gm, '')
      .trim(),
  }
}

export async function ended(id) {
  await until('the container exits', async () => (await inspect(id)).type === 'exited')
  const result = await inspect(id)
  await runtime.removeContainer(id)
  return result
}

export const logged = (id, text) => until(`"${text}" is logged`, async () => (await inspect(id)).log.includes(text))
export const run = async (script, options?) => ended(await start(script, options))
export const output = async (script, options?) => (await run(script, options)).log

export function volume(containerPath = '/v') {
  const hostPath = mkdtempSync(join(directory, 'volume-'))
  chmodSync(hostPath, 0o777)
  return { hostPath, containerPath, readOnly: false }
}

export async function drain(session) {
  const result = { stdout: '', stderr: '' }
  for await (const item of session.output)
    if (item.type === 'exit') Object.assign(result, item)
    else result[item.type] += Buffer.from(item.bytes)
  return result
}
