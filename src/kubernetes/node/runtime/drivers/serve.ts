/** The server side of the runtime socket (frames.ts), with the calls that are the same for every runtime. */
import { chmodSync, rmSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { CodedError, toWire } from '../../../../base/errors.js'
import type {
  Container,
  ContainerConfig,
  ContainerResources,
  ContainerStats,
  HostPathOptions,
  NodePath,
  SandboxConfig,
} from '../runtime.js'
import type { ContainerTable } from './container-table.js'
import { type Frame, type Hello, readFrames, sendFrame } from './frames.js'
import { measureContainer } from './measure-container.js'
import { measureFileSystems } from './measure-disks.js'
import { expandNodeMounts, prepareNodePath } from './node-files.js'
import { groupTimings } from './pod-groups.js'
import { execSync, serveSession } from './sessions.js'
import { containerUsage } from './usage.js'

/** Calls a control connection may make. Params and results are those of the Runtime port. */
export type Calls = Readonly<Record<string, (params: Record<string, unknown>, node: string) => unknown>>

/** Listens on the unix socket. `own` adds to the common calls, or replaces them. */
export async function serveRuntime(path: string, containers: ContainerTable, own: Calls): Promise<void> {
  setInterval(() => enforceMemory(containers), 1000).unref()
  const calls = { ...commonCalls(containers), ...own }
  const server = createServer((socket) => serveConnection(socket, containers, calls))
  rmSync(path, { force: true })
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(path, resolve))
  chmodSync(path, 0o600)
}

function serveConnection(socket: Socket, containers: ContainerTable, calls: Calls): void {
  let receive: ((frame: Frame) => void) | undefined
  socket.on('error', () => socket.destroy())
  readFrames(socket, (frame) => {
    if (receive) return receive(frame)
    const hello = frame.header as unknown as Hello
    receive = hello.type === 'control' ? serveControl(hello.node, socket, containers, calls) : serveSession(hello, socket, containers)
  })
}

/** Calls that are creating something, with their nodes. A restarted kubelet's list waits for them, or it would create duplicates. */
const creating = new Map<Promise<unknown>, string>()

function serveControl(node: string, socket: Socket, containers: ContainerTable, calls: Calls): (frame: Frame) => void {
  const earlier = Promise.all([...creating].flatMap(([call, of]) => (of === node ? [call] : [])))
  const onContainer = (of: string, container: Container) => {
    if (of === node) sendFrame(socket, { type: 'event', event: { type: 'container', container } })
  }
  containers.events.on('container', onContainer)
  socket.once('close', () => containers.events.off('container', onContainer))
  return ({ header }) => {
    const { id, method, params } = header as { id: number; method: string; params: Record<string, unknown> }
    const run = async () => {
      const call = calls[method]
      if (!call) throw new CodedError('NoSuchMethod', `Cannot call "${method}": the runtime server knows no such method`)
      if (method === 'list') await earlier
      return call(params, node)
    }
    const answered = run().then(
      (value) => sendFrame(socket, { type: 'result', id, value: value ?? null }),
      (error: unknown) => sendFrame(socket, { type: 'error', id, error: toWire(error) }),
    )
    if (!['runSandbox', 'createContainer', 'startContainer'].includes(method)) return
    creating.set(answered, node)
    void answered.then(() => creating.delete(answered))
  }
}

function commonCalls(containers: ContainerTable): Calls {
  return {
    list: (_, node) => containers.list(node),
    runSandbox: ({ config }) => containers.runSandbox(config as SandboxConfig),
    updateSandbox: ({ id, resources }) => containers.updateSandbox(id as string, resources as ContainerResources),
    stopSandbox: ({ id }) => containers.stopSandbox(id as string),
    removeSandbox: ({ id }) => containers.removeSandbox(id as string),
    createContainer: ({ sandbox, config }) => {
      const given = config as ContainerConfig
      return containers.create(sandbox as string, { ...given, mounts: expandNodeMounts(given.mounts) })
    },
    prepareHostPath: ({ path, options }) => prepareNodePath(path as NodePath, options as HostPathOptions | undefined),
    startContainer: ({ id }) => containers.start(id as string),
    updateContainer: ({ id, resources }) => containers.update(id as string, resources as ContainerResources),
    stopContainer: ({ id, graceMs }) => containers.stop(id as string, graceMs as number),
    removeContainer: ({ id }) => containers.remove(id as string),
    execSync: async ({ id, command, timeoutMs }) => {
      const { code, stdout, stderr, timedOut } = await execSync(containers, id as string, command as string[], timeoutMs as number)
      return { code, timedOut, stdout: Buffer.from(stdout).toString('base64'), stderr: Buffer.from(stderr).toString('base64') }
    },
    metrics: (_, node) => groupTimings(node),
    fileSystems: ({ directories }) => measureFileSystems(directories as string[]),
    measure: (_, node) =>
      Promise.all(
        containers.all().flatMap(({ id, sandbox, state, process, group, directory }) => {
          const pid = sandbox.config.node === node && state.type === 'running' ? process?.init() : undefined
          return pid ? measureContainer({ id, pid, directory, group: group?.mounts.map(({ hostPath }) => hostPath) }) : []
        }),
      ),
    stats: (_, node): ContainerStats[] =>
      containers.all().flatMap((entry) => {
        if (entry.sandbox.config.node !== node || entry.state.type !== 'running') return []
        const usage = entry.group?.usage() ?? containerUsage(entry.process?.init())
        return [{ id: entry.id, podUid: entry.sandbox.config.uid, name: entry.config.name, ...usage }]
      }),
  }
}

/** Without cgroups a memory limit is a look once a second: over it, the container is killed as the kernel would. */
function enforceMemory(containers: ContainerTable): void {
  for (const entry of containers.all()) {
    const limit = entry.config.memoryLimitBytes
    if (limit === undefined || entry.group || entry.state.type !== 'running') continue
    if (containerUsage(entry.process?.init()).memoryBytes <= limit) continue
    entry.outOfMemory = true
    entry.process?.kill()
  }
}
