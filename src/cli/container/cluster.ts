/** The host's side of `troupe up --in`: it starts a cluster in a container, and stands in for it until it stops. */

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmod } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { loopbackForPods } from '../../base/cluster-names.js'
import { CodedError, fromWire, messageOf } from '../../base/errors.js'
import { type ContainerOptions, clusterOptions } from '../../cluster/config/cluster-options.js'
import { parseNodeMount } from '../../cluster/config/node-mounts.js'
import { withDefaults } from '../../cluster/config/option-table.js'
import { parsePublish } from '../../cluster/config/published-ports.js'
import { type DataDir, openDataDir, writePrivateFile } from '../../cluster/threads/drivers/data-dir.js'
import { openKubeconfig } from '../../cluster/threads/pki/drivers/kubeconfig-file.js'
import { recordMerge } from '../../cluster/threads/pki/drivers/merged-kubeconfigs.js'
import { configuredAddresses } from '../../kubernetes/images/drivers/node-hosts.js'
import type { ActorCrash, Cluster, ClusterOptions, Progress } from '../../library/index.js'
import { removeContainer, runEngine, volumesOf } from '../local-clusters/container-engine.js'
import type { ContainerCluster } from '../local-clusters/container-record.js'
import { type ContainerRecord, containerOf, removeFromEngine } from '../local-clusters/container-record.js'
import { commandSocket } from '../local-clusters/registry.js'
import { post, postForLines } from '../local-clusters/socket/client.js'
import { originalOf } from './copies.js'
import { shareFolders } from './folders.js'
import { serveHost } from './host-services.js'
import { ensureImage } from './image.js'
import { gatherInputs } from './inputs.js'
import { type Container, launchContainer } from './launch.js'
import { HostPorts, publishedInside } from './ports.js'
import type { AgentEvent, Started } from './protocol.js'
import { containerRoutes } from './routes.js'
import type { Tunnel } from './tunnel.js'

/** The flags of `troupe up` that are not cluster options. */
interface StartFlags {
  /** The path of a store snapshot. */
  readonly restore?: string | undefined
  readonly quiet?: boolean | undefined
}

type StopArguments = Parameters<Cluster['stop']>

/** One run of a cluster. Each step of the start adds what undoes it. */
class Run {
  readonly #undo: (() => unknown)[] = []
  #stopped: Promise<void> | undefined
  stopArguments: StopArguments = []
  hasFailed = false

  get isStopping(): boolean {
    return this.#stopped !== undefined
  }

  defer(step: () => unknown): void {
    this.#undo.unshift(step)
  }

  stop(...args: StopArguments): Promise<void> {
    if (!this.#stopped) this.stopArguments = args
    return (this.#stopped ??= Promise.resolve().then(async () => {
      for (const step of this.#undo)
        await Promise.resolve()
          .then(step)
          .catch((error: unknown) => process.stderr.write(`Warning: ${messageOf(error)}\n`))
    }))
  }
}

/** Returns a function like createCluster(). `options.dataDir` is the host's directory for the kubeconfig and the record of the volume. */
export const containerClusterFactory =
  (settings: ContainerOptions & StartFlags) =>
  async (options: ClusterOptions, onProgress: (progress: Progress) => void): Promise<ContainerCluster> => {
    const run = new Run()
    try {
      const cluster = await start(run, options, settings, onProgress)
      options.signal?.throwIfAborted()
      return cluster
    } catch (error) {
      run.hasFailed = true
      await run.stop()
      throw options.signal?.aborted ? new CodedError('Aborted', 'Cannot start the cluster: aborted') : error
    }
  }

async function start(
  run: Run,
  options: ClusterOptions,
  settings: ContainerOptions & StartFlags,
  onProgress: (progress: Progress) => void,
): Promise<ContainerCluster> {
  const { name, signal } = withDefaults(clusterOptions, options)
  const { engine } = settings
  const userKubeconfig = options.kubeconfig ? await openKubeconfig(options.kubeconfig, name, options.contextName) : undefined
  const dataDir = await openDataDir(options.dataDir)
  run.defer(() => dataDir.release())
  run.defer(() => run.hasFailed && dataDir.discardIfNew())

  let tunnel: Tunnel | undefined
  const ports = new HostPorts((socket, target) => (tunnel ? tunnel.forward(socket, target) : socket.destroy()))
  run.defer(() => ports.closeAll())
  const published = await ports.publish((options.publish ?? []).map(parsePublish))
  const publishedPorts = published.length > 0 && { publishedPorts: published }
  const previousPort = Number((await dataDir.readState())['port'] ?? 0)
  const port = await (options.port ? ports.open(options.port) : ports.open(previousPort).catch(() => ports.open(0)))
  // Only Linux has this address, and only there can other clusters run outside a container.
  await ports.open(port, undefined, loopbackForPods).catch(() => {})

  const { binds, nodeMounts } = shareFolders(options, dataDir.path)
  const inside = { ...options, port, nodeMounts, publish: publishedInside(published) }
  const registries = configuredAddresses(options.containerdRegistry, { mounts: options.nodeMounts?.map(parseNodeMount) })
  const { inputs, hostPorts } = await gatherInputs(inside, settings.restore, process.env, registries)
  const record = await openVolume(run, dataDir, { engine, name }, signal)
  const { image, info } = await ensureImage({ ...settings, signal })
  const container = await launchContainer({ ...record, image, info, inputs, binds, ephemeral: dataDir.ephemeral, signal })
  run.defer(() => container.remove())
  tunnel = container.tunnel
  serveHost(tunnel, hostPorts)
  const agent = await openAgentSocket(run, name, tunnel)
  const { started, ...live } = await startAgent(run, agent, container, options, onProgress)

  const { servers, runtime, kubeconfig } = started
  for (const url of [...servers.slice(1), ...(started.etcd?.endpoints ?? [])]) await ports.open(Number(new URL(url).port))
  const { etcd, ownKubeconfig } = await saveCredentials(dataDir.path, started)
  await dataDir.writeState({ ...(await dataDir.readState()), port })
  if (dataDir.ephemeral) run.defer(() => userKubeconfig?.remove())
  if (options.kubeconfig) await recordMerge(dataDir.path, options.kubeconfig, kubeconfig)
  await userKubeconfig?.merge(kubeconfig)

  const kubeconfigPath = options.kubeconfig || ownKubeconfig
  const status = {
    kubeconfig: kubeconfigPath,
    dataDir: dataDir.path,
    pid: process.pid,
    container: record,
    ...publishedPorts,
    ...(etcd && { etcd }),
  }
  return {
    ...live,
    name,
    server: servers[0] ?? '',
    kubeconfigPath,
    dataDir: dataDir.path,
    runtime: { ...runtime, detail: `${runtime.detail}, in a ${engine} container` },
    ...publishedPorts,
    container: record,
    routes: (startedAt) => containerRoutes({ agent, ports, status }, startedAt),
    stop: (...args) => run.stop(...args),
  }
}

/** Creates the volume of a new cluster. Its name is unique, because other users and other home directories can share the engine. */
async function openVolume(
  run: Run,
  dataDir: DataDir,
  { engine, name }: ContainerRecord,
  signal: AbortSignal | undefined,
): Promise<ContainerRecord> {
  const original = originalOf(dataDir.path)
  if (original)
    throw new CodedError(
      'DataDirUnusable',
      `Cannot start cluster "${name}": its directory is a copy of "${original}", whose data is in a ${engine} volume and was not copied. Start the original, or restore a snapshot of it`,
    )
  const volumes = await volumesOf(engine, signal)
  const state = await dataDir.readState()
  const known = containerOf(dataDir.path)
  const record = known ?? { engine, name: `troupe-${name}-${randomBytes(4).toString('hex')}` }
  if (dataDir.ephemeral) return record
  // Only a cluster that has started has a port.
  const hasStarted = state['port'] !== undefined
  if (hasStarted && !volumes.includes(record.name))
    throw new CodedError(
      'DataDirUnusable',
      `Cannot start cluster "${name}": ${engine} has no volume "${record.name}". Select the ${engine} context or machine that has it, or start afresh after "troupe delete --name ${name}"`,
    )
  // After a kill of the host's process, the last container may still be stopping.
  if (known) await removeContainer(engine, known.name)
  await dataDir.writeState({ ...state, runtime: 'oci', container: record, directory: dataDir.path })
  if (!hasStarted) run.defer(() => run.hasFailed && removeFromEngine(record))
  if (!volumes.includes(record.name)) await runEngine(engine, ['volume', 'create', '--label', `dev.troupe.cluster=${name}`, record.name])
  return record
}

/** A second command socket, which leads straight to the agent. Like the first, only this user can open it. */
async function openAgentSocket(run: Run, name: string, tunnel: Tunnel): Promise<string> {
  const path = await commandSocket(name)
  const server = createServer({ allowHalfOpen: true }, (socket) => tunnel.forward(socket, 'commands'))
  await once(server.listen(path), 'listening')
  run.defer(() => server.close())
  if (process.platform !== 'win32') await chmod(path, 0o600)
  return path
}

async function startAgent(
  run: Run,
  agent: string,
  container: Container,
  { signal, onLog }: ClusterOptions,
  onProgress: (progress: Progress) => void,
): Promise<Pick<ContainerCluster, 'crashes' | 'ended'> & { started: Started }> {
  let crashes: readonly ActorCrash[] | undefined
  let outcome: { resolve(started: Started): void; reject(error: unknown): void } | undefined
  const starting = new Promise<Started>((resolve, reject) => (outcome = { resolve, reject }))
  async function readEvents(): Promise<void> {
    for await (const event of postForLines<AgentEvent>(agent, '/start', { timeoutMs: 0 })) {
      if ('progress' in event) onProgress(event.progress)
      else if ('log' in event) onLog?.(event.log)
      else if ('started' in event) outcome?.resolve(event.started)
      else if ('failed' in event) outcome?.reject(fromWire(event.failed))
      else crashes = event.stopped
    }
  }
  /** Resolves with how the container ended, unless the agent reported an orderly stop. */
  const over = readEvents().then(
    () => undefined,
    () =>
      container
        .remove()
        .catch(() => {})
        .then(() => container.exited),
  )
  void over.then((how = 'it was stopped') =>
    outcome?.reject(new CodedError('StartFailed', `Cannot start the cluster: its container ended: ${how}`)),
  )
  run.defer(() =>
    Promise.race([
      over,
      post(agent, '/stop', { body: run.stopArguments, timeoutMs: 0 }).then(
        () => over,
        () => {},
      ),
    ]),
  )
  signal?.addEventListener('abort', () => outcome?.reject(signal.reason))
  signal?.throwIfAborted()
  const started = await starting
  const ended = new Promise<{ failed: boolean }>((resolve) =>
    over.then((how) => {
      if (run.isStopping) return
      process.stderr.write(how ? `troupe: the cluster's container ended: ${how}\n` : "The cluster's container was stopped\n")
      resolve({ failed: Boolean(how) })
    }),
  )
  return { started, ended, crashes: () => [...(crashes ?? [])] }
}

/** Writes the files that the host's clients need, and returns their paths. */
async function saveCredentials(dataDir: string, { kubeconfig, etcd }: Started): Promise<{ ownKubeconfig: string; etcd: Cluster['etcd'] }> {
  const save = async (file: string, text: string): Promise<string> => {
    await writePrivateFile(join(dataDir, file), text)
    return join(dataDir, file)
  }
  return {
    ownKubeconfig: await save('kubeconfig', kubeconfig),
    etcd: etcd && {
      endpoints: etcd.endpoints,
      ca: await save('etcd/ca.crt', etcd.ca),
      certificate: await save('etcd/client.crt', etcd.certificate),
      key: await save('etcd/client.key', etcd.key),
    },
  }
}
