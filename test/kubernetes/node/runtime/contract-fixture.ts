/** The runtime that $RUNTIME names, and shorthands that use nothing but its port. */
import { randomUUID } from 'node:crypto'
import { chmodSync, mkdtempSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { resolveOptions } from '../../../../src/cluster/config/options.js'
import { podNetworkConfig, withPodNetwork } from '../../../../src/cluster/threads/topology/pod-network.js'
import { connectWebSocket } from '../../../../src/kubernetes/http/drivers/websocket.js'
import { openImageStore } from '../../../../src/kubernetes/images/drivers/store.js'
import { openRuntime } from '../../../../src/kubernetes/node/runtime/drivers/catalog.js'
import { startOciServer } from '../../../../src/kubernetes/node/runtime/drivers/oci/launch.js'
import { probeOci } from '../../../../src/kubernetes/node/runtime/drivers/oci/probe.js'
import { startRuntimeServer } from '../../../../src/kubernetes/node/runtime/drivers/process/launch.js'
import { until } from '../../../support/cluster.js'
import { busyboxImage, containerdSocket } from '../../../support/containerd.js'
import { buildImage, ociArchiveOf } from '../../../support/image-builder.js'
import { baseLayer } from '../../../support/image-recipes.js'

const name = process.env.RUNTIME
const directory = homedir()
const socket = name === 'cri' ? containerdSocket : join(directory, 'runtime.sock')
const serverOptions = { socket, directory: join(directory, 'runtime') }
const network = podNetworkConfig(withPodNetwork(resolveOptions({ nodes: 1 })), { port: 6443, runtimeSocket: socket })
const ownNode = network.nodes[0].name
const servers = {
  process: () => startRuntimeServer({ ...serverOptions, cluster: 'contract' }),
  async oci() {
    const store = openImageStore()
    await store.import(Readable.from([await ociArchiveOf(await buildImage([baseLayer()]), [busyboxImage])]))
    await store.close()
    return startOciServer({ ...serverOptions, setup: (await probeOci()).setup, network: { ...network, hasProxies: false } })
  },
}

export const server = await servers[name]?.()
export const connect = (node = ownNode) => openRuntime({ runtime: name, node, socket, directory }, {})
export const runtime = await connect()
const events = []
runtime.watch(({ container }) => container && events.push(container))

let count = 1
export function pod(more = {}) {
  const ip = runtime.sandboxAddress ? '' : `${name === 'process' ? 127 : 10}.244.1.${++count}`
  const names = { node: ownNode, namespace: 'default', name: 'p', uid: randomUUID(), hostname: 'web' }
  return runtime.runSandbox({ ...names, attempt: 0, ip, hostNetwork: false, logDirectory: directory, labels: {}, ...more })
}
export const defaultPod = await pod({ privileged: true })

export async function start(script, { sandbox = defaultPod, security = {}, ...more } = {}) {
  const id = await runtime.createContainer(sandbox, {
    ...{ name: `c${++count}`, attempt: 0, image: busyboxImage, command: ['sh', '-c', script], args: [], env: [], mounts: [], labels: {} },
    ...{ stdin: false, stdinOnce: false, tty: false, terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File' },
    logPath: join(directory, `${count}.log`),
    security: { supplementalGroups: [], addCapabilities: [], dropCapabilities: [], ...security },
    ...more,
  })
  await runtime.startContainer(id)
  return id
}

export const find = async (id, client = runtime) => (await client.list()).containers.find((container) => container.id === id)

export async function logOf(id, options = {}) {
  const chunks = runtime.readLog((await find(id)).logPath, {
    follow: false,
    finished: () => true,
    signal: new AbortController().signal,
    ...options,
  })
  // A record tagged P is part of a line. containerd writes one when a rotation falls within a line.
  return (await text(chunks)).replace(/\S+ \S+ (?:P ([^\n]*)\n|F ([^\n]*\n))/g, '$1$2').trim()
}

export const exitOf = (id) => events.find((container) => container.id === id && container.state.type === 'exited')?.state
export const logged = (id, line) => until(`"${line}" is logged`, async () => (await logOf(id)).includes(line))

/** Waits for the exit event, without listing. */
export async function run(script, options?) {
  const id = await start(script, options)
  return { ...(await until('the exit is reported', () => exitOf(id))), log: await logOf(id), id }
}
export const output = async (script, options?) => (await run(script, options)).log

export function volume() {
  const hostPath = mkdtempSync(join(directory, 'volume-'))
  chmodSync(hostPath, 0o777)
  return { hostPath, containerPath: '/v', readOnly: false }
}

/** An exec or attach with stdin, on the runtime's streaming server if it has one. */
export async function openSession(type, id, { command = [], tty = false } = {}) {
  if (!runtime.streamingUrl) return runtime[type](id, { command, stdin: true, tty })
  const url = await runtime.streamingUrl({ type, id, command, stdin: true, stdout: true, stderr: true, tty })
  const socket = await connectWebSocket(url, ['v4.channel.k8s.io'], {}, new AbortController().signal)
  async function* output() {
    for await (const message of socket.received) {
      const bytes = message.subarray(1)
      if (message[0] === 3) yield { type: 'exit', code: Number(JSON.parse(bytes).details?.causes[0].message ?? 0) }
      else yield { type: message[0] === 1 ? 'stdout' : 'stderr', bytes }
    }
  }
  const send = (channel, bytes) => socket.send(Buffer.concat([Buffer.of(channel), bytes]))
  return {
    output: output(),
    write: (bytes) => send(0, bytes),
    resize: (Width, Height) => send(4, Buffer.from(JSON.stringify({ Width, Height }))),
  }
}

/** Collects the session's output in `result` as it arrives. */
export async function drain(session, result = { stdout: '', stderr: '' }) {
  for await (const item of session.output)
    if (item.type === 'exit') Object.assign(result, item)
    else result[item.type] += Buffer.from(item.bytes)
  return result
}
