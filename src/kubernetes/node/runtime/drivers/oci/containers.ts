/** The OCI runtime's pods and containers. */

import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../../../../base/errors.js'
import type { LayeredImageStore } from '../../../../images/types.js'
import type { PodNetwork } from '../../../network/drivers/pod-network.js'
import type { ContainerConfig, ExecOptions, Mount, SandboxConfig } from '../../runtime.js'
import { type ContainerEntry, ContainerTable, createMessageFile, type ExecProcess, type SandboxEntry } from '../container-table.js'
import { makePodGroup } from '../pod-groups.js'
import { killTree } from '../processes.js'
import { appArmorProfile, beforeProfileChange } from './apparmor.js'
import { Bundle } from './bundle.js'
import { containerProcess, signalNumber } from './container-process.js'
import { type EngineProcess, engineCommand, isRunning, startEngine, stateDirectory } from './engine.js'
import { engineGroupHooks } from './engine-group.js'
import type { Host } from './host.js'
import { IdRanges } from './id-ranges.js'
import { mountHooks, mountsOf } from './mounts.js'
import { PodUsers, seenFromPod } from './pod-users.js'
import type { EngineName } from './probe.js'
import { type Pause, type PauseRequest, startPause } from './sandbox.js'
import { killsOnUnknownCall } from './seccomp.js'
import { containerSpec, type OciNamespace, type OciProcess, processOf, withTerminal } from './spec.js'
import { ContainerFaults, type RunningContainer } from './tracer/container-faults.js'
import { noSubordinateIds, requireMapped, resolveUser } from './users.js'

interface OciSandbox extends SandboxEntry {
  readonly engine: EngineName
  readonly pause: Pause
  /** Present with hostUsers: false. */
  readonly users: PodUsers | undefined
  readonly ownedVolumes: Set<string>
  stopped?: Promise<void>
}

interface BundledEntry extends ContainerEntry {
  readonly sandbox: OciSandbox
  readonly bundle: Bundle
}

interface OciEntry extends BundledEntry {
  readonly spec: OciProcess
  readonly mounting: readonly string[]
  engine?: EngineProcess
}

export class OciContainers extends ContainerTable<OciEntry, OciSandbox> {
  readonly faults = new ContainerFaults((podUid, name) => this.#findRunning(podUid, name))
  readonly #host: Host
  readonly #images: LayeredImageStore
  readonly #network: PodNetwork
  readonly #ranges: IdRanges

  constructor(host: Host, images: LayeredImageStore, network: PodNetwork) {
    super()
    this.#host = host
    this.#images = images
    this.#network = network
    this.#ranges = new IdRanges(host.podRanges)
  }

  async runSandbox(config: SandboxConfig): Promise<string> {
    const { engines, groups } = this.#host
    const id = randomBytes(32).toString('hex')
    const engine = engines.find((name) => name === config.runtimeHandler) ?? engines[0]
    const ids = config.namespaces?.user === 'pod' ? this.#ranges.take() : undefined
    const pause = await this.#startPause({ id, engine, config, ids }).catch((error: unknown) => {
      if (ids) this.#ranges.release(ids)
      throw error
    })
    const users = ids && new PodUsers(this.#host, ids, id, pause)
    const sandbox: OciSandbox = { id, config, createdAt: Date.now(), ready: true, engine, pause, users, ownedVolumes: new Set() }
    try {
      await this.#network.attach(id, config, pause.pid)
      sandbox.group = groups && makePodGroup(groups, id, config)
    } catch (error) {
      await this.#tearDown(sandbox)
      throw error
    }
    this.sandboxes.set(id, sandbox)
    void pause.exited.then(() => this.stopSandbox(id)).catch(() => {})
    return id
  }

  async #startPause(request: Omit<PauseRequest, 'network'>): Promise<Pause> {
    const { hostNetwork, node } = request.config
    // The namespace is passed by descriptor, because runc refuses a path with a comma.
    const held = hostNetwork ? await open(await this.#network.nodeNamespace(node)) : undefined
    return startPause(this.#host, { ...request, network: held && `/proc/${process.pid}/fd/${held.fd}` }).finally(() => held?.close())
  }

  override async stopSandbox(id: string): Promise<void> {
    const sandbox = this.sandboxes.get(id)
    if (!sandbox) return
    sandbox.stopped ??= super.stopSandbox(id).then(() => this.#tearDown(sandbox))
    await sandbox.stopped
  }

  async #tearDown({ id, pause, users }: OciSandbox): Promise<void> {
    // If this fails, the pod's interface still goes away with its namespace.
    await this.#network.detach(id).catch(() => {})
    await users?.close()
    await pause.stop()
    if (users) this.#ranges.release(users.ids)
  }

  async create(sandboxId: string, config: ContainerConfig): Promise<string> {
    const base = this.newEntry(sandboxId, config, config.imageId ?? config.image, this.#host.directory)
    const sandbox = this.readySandbox(sandboxId)
    const entry = { ...base, sandbox, bundle: new Bundle(this.#host, this.#images, base.id, base.directory, sandbox.users) }
    try {
      const prepared = await this.#prepare(entry)
      // The pod may have been stopped meanwhile.
      this.readySandbox(sandboxId)
      this.containers.set(entry.id, prepared)
      return entry.id
    } catch (error) {
      await this.discard(entry)
      throw error instanceof CodedError ? error : new CodedError('CreateContainer', messageOf(error))
    }
  }

  /** Writes the container's bundle. */
  async #prepare(entry: BundledEntry): Promise<OciEntry> {
    const { config, sandbox, bundle } = entry
    const { users } = sandbox
    const host = users ? seenFromPod(this.#host) : this.#host
    const { image, layers } = await bundle.useImage(entry.imageId)
    // With a single gid, root cannot join the other groups that images such as Alpine list it in.
    const security = host.gidCount > 1 ? config.security : { ...config.security, supplementalGroupsPolicy: 'Strict' as const }
    const { user, home } = resolveUser(layers, image.config.user, security)
    requireMapped(host, user, !users)
    const stopSignal = String(signalNumber(config.stopSignal || image.config.stopSignal || 'SIGTERM'))
    const apparmorProfile = await appArmorProfile(this.#host, security)
    const spec = { apparmorProfile, ...processOf(host, config, image.config, { user, home, hostname: sandbox.config.hostname }) }
    const readOnly = security.readOnlyRootFilesystem
    const binds: Mount[] = [
      ...(readOnly ? image.config.volumes.map((path, index) => bundle.writableDirectory(layers, path, index)) : []),
      ...sandbox.pause.mounts.map((mount) => ({ ...mount, readOnly: readOnly && mount.containerPath.startsWith('/etc/') })),
    ]
    // CSI drivers mount the host's /dev, where the mount point of /dev/termination-log needs root and a writable mount.
    const hostDev = config.mounts.find(
      (mount) => resolve(mount.hostPath) === '/dev' && resolve(mount.containerPath) === dirname(config.terminationMessagePath),
    )
    if (!hostDev || !(host.rootless || hostDev.readOnly))
      binds.push({ hostPath: createMessageFile(entry), containerPath: config.terminationMessagePath, readOnly: false })
    const prepare = (mount: Mount) => bundle.prepareVolume(mount, sandbox.ownedVolumes)
    for (const mount of config.mounts) binds.push(await (users ? users.prepareVolume(mount, prepare) : prepare(mount)))
    const devices = await bundle.prepareDevices(config)
    const rootCommands = await bundle.prepareRoot(layers)
    const group = (sandbox.group ?? host.groups)?.make(entry.id.slice(0, 24), config)
    if (group) entry.group = group
    const given = mountsOf(host, { ...config, devices }, group, binds)
    const { mounts, commands } = users?.stage(given, bundle.path, entry.directory) ?? { mounts: given, commands: [] }
    const whole = containerSpec(config, spec, this.#namespacesOf(entry), mounts, users?.ids)
    const hooks = { ...mountHooks(host, config, join(bundle.path, 'rootfs')), ...engineGroupHooks(host, config) }
    writeFileSync(join(bundle.path, 'config.json'), JSON.stringify({ ...whole, hooks }), { mode: 0o600 })
    return { ...entry, config: { ...config, stopSignal }, user, spec, mounting: [...rootCommands, ...commands] }
  }

  #namespacesOf({ config, sandbox }: BundledEntry): OciNamespace[] {
    const common: OciNamespace[] = [{ type: 'mount' }, { type: 'cgroup' }, ...sandbox.pause.namespaces]
    const mode = sandbox.config.namespaces?.pid
    if (mode === 'node') return common
    const owner = mode === 'pod' ? sandbox.pause.pid : config.targetContainerId && this.running(config.targetContainerId).engine?.pid
    return [...common, owner ? { type: 'pid', path: `/proc/${owner}/ns/pid` } : { type: 'pid' }]
  }

  protected launch(entry: OciEntry): Promise<void> {
    const { id, config, bundle, group, mounting } = entry
    const sandbox = this.readySandbox(entry.sandbox.id)
    // A keyring for each container would use up an ordinary user's quota. See launch.ts.
    const keyring = this.#host.rootless ? ['--no-new-keyring'] : []
    const command = [...engineCommand(this.#host, sandbox.engine, 'run', bundle.path), ...keyring, `--bundle=${bundle.path}`, id]
    const sharesPids = (sandbox.config.namespaces?.pid ?? 'container') !== 'container' || config.targetContainerId !== undefined
    const appArmor = beforeProfileChange(sandbox.engine, entry.spec)
    const run = { command, directory: bundle.path, group, appArmor, mounting, stdin: config.stdin, tty: config.tty }
    return this.run(entry, () =>
      this.faults.launch(sandbox.config.uid, config.name, async (beforeEngine) => {
        entry.engine = await startEngine(this.#host, { ...run, beforeEngine })
        return containerProcess(entry.engine, sharesPids, group)
      }),
    )
  }

  /** Without `names`, all of the pod's running containers. */
  runningInPod(uid: string, names?: readonly string[]): OciEntry[] {
    return this.all().filter(
      ({ sandbox, config, engine }) =>
        sandbox.config.uid === uid && (names?.includes(config.name) ?? true) && engine && isRunning(engine.child),
    )
  }

  #findRunning(podUid: string, name: string): RunningContainer | undefined {
    const [found] = this.runningInPod(podUid, [name])
    return found?.engine && { pid: found.engine.pid, killsOnUnknownCall: () => killsOnUnknownCall(found.config.security) }
  }

  async exec({ id, sandbox, config, spec, group, engine }: OciEntry, { command: args, stdin, tty }: ExecOptions): Promise<ExecProcess> {
    const directory = mkdtempSync(join(this.#host.runDirectory, 'exec-'))
    try {
      const file = join(directory, 'process.json')
      writeFileSync(file, JSON.stringify(withTerminal({ ...spec, args }, tty)))
      const command = [...engineCommand(this.#host, sandbox.engine, 'exec', directory), `--process=${file}`, id]
      const container = { pid: engine?.pid, oomScoreAdj: spec.oomScoreAdj }
      const appArmor = beforeProfileChange(sandbox.engine, spec)
      const { child, pid, resize } = await this.faults.launch(sandbox.config.uid, config.name, (beforeEngine) =>
        startEngine(this.#host, { command, directory, group, container, appArmor, stdin, tty, beforeEngine }),
      )
      return { child, resize, kill: () => void (isRunning(child) && killTree(pid)) }
    } catch (error) {
      throw new CodedError('StartContainer', `OCI runtime exec failed: ${messageOf(error)}`)
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  }

  resizeTerminal(entry: OciEntry, width: number, height: number): void {
    entry.engine?.resize(width, height)
  }

  /** The size of a container's writable layer; 0 for an unknown id. */
  async writtenBytes(id: string): Promise<number> {
    return this.containers.get(id)?.bundle.writtenBytes() ?? 0
  }

  protected override explainFailure(logTail: string): string {
    const changedIds = /chown|ownership|set(e|re|res)?[ug]id|(set|init) ?groups|failed switching to/i.test(logTail)
    return this.#host.uidCount === 1 && changedIds ? `The container tried to use another user or group, but ${noSubordinateIds}.` : ''
  }

  protected override async discard(entry: BundledEntry): Promise<void> {
    entry.group?.remove()
    rmSync(join(stateDirectory(this.#host, entry.sandbox.engine), entry.id), { recursive: true, force: true })
    await entry.bundle.remove()
    await super.discard(entry)
  }
}
