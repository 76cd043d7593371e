/**
 * The process runtime's sandboxes and containers. Each container is a host program that stands in for its image.
 */

import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import type { ClientName } from '../../../../../base/machine/client-trial.js'
import { homeDirectory } from '../../../../../base/machine/host-tools.js'
import { put } from '../../../../../base/records.js'
import { describeStandIn, findImage, qualifiedImage, resolveImage } from '../../images.js'
import type { ContainerConfig, ExecOptions, PulledImage, SandboxConfig } from '../../runtime.js'
import type { ControlGroups } from '../cgroups.js'
import { type ContainerEntry, ContainerTable, createMessageFile, type ExecProcess, type SandboxEntry } from '../container-table.js'
import { makePodGroup } from '../pod-groups.js'
import { killTree } from '../processes.js'
import { killMarked, markerVariable } from '../stragglers.js'
import { resolveSubPath } from '../sub-path.js'
import { applyOwnership } from '../volume-files.js'
import { enterProcess, isShellName, type ProcessSpec, resizeTerminal, startPause, startProcess } from './container-process.js'
import { emptyKubeFolder, refuseLaunchers, replaceLaunchers, withoutLaunchers } from './host-clients.js'
import { imageMount } from './image-volume.js'
import { findApplet, findProgram, hostPath, imageHost, type Level } from './level.js'
import { builtInCommand, builtInFile, programFile } from './programs.js'
import { prepareRootfs, type Rootfs } from './rootfs.js'
import { checkSysctls } from './sysctls.js'

export interface ContainersOptions {
  readonly directory: string
  readonly programs: string
  readonly cluster: string
  readonly level: Level
  readonly groups: ControlGroups | undefined
  /** Host directories no container may see. */
  readonly hidden: readonly string[]
}

/** The path built-in programs have inside a container at level ns. */
const programsInside = '/.troupe'

interface ProcessEntry extends ContainerEntry {
  spec?: ProcessSpec
}

interface ProcessSandbox extends SandboxEntry {
  /** Only pods that share a process namespace have one. */
  readonly pause: Awaited<ReturnType<typeof startPause>> | undefined
}

export class Containers extends ContainerTable<ProcessEntry, ProcessSandbox> {
  readonly options: ContainersOptions
  /** The host's clients that would go to another cluster. The first container's start finds them. */
  #launchers: Promise<readonly ClientName[]> | undefined

  constructor(options: ContainersOptions) {
    super()
    this.options = options
  }

  pull(image: string, command: readonly string[]): PulledImage {
    const resolved = resolveImage({ image, command, args: [] }, imageHost)
    if (resolved.type === 'none') throw new CodedError('ImagePull', resolved.message)
    const program =
      resolved.type === 'program' ? findProgram(resolved.argv[0] ?? '') : join(this.options.programs, programFile(resolved.program))
    const sizeBytes = program && existsSync(program) ? statSync(program).size : 0
    return {
      id: qualifiedImage(image),
      sizeBytes,
      standIn: describeStandIn(
        image,
        program === process.execPath ? `Node.js ${process.versions.node}` : resolved.type === 'program' ? program : undefined,
      ),
      user: process.getuid?.() === 0 || this.options.level.name === 'ns' ? 0 : (process.getuid?.() ?? 0),
    }
  }

  async runSandbox(config: SandboxConfig): Promise<string> {
    await checkSysctls(this.options.level, config.sysctls)
    const id = randomBytes(32).toString('hex')
    const { level, groups } = this.options
    const group = groups && makePodGroup(groups, id, config)
    const pause = level.name === 'ns' && config.namespaces?.pid === 'pod' ? await startPause(level, config.namespaces) : undefined
    this.sandboxes.set(id, { id, config, createdAt: Date.now(), ready: true, group, pause })
    return id
  }

  override async stopSandbox(id: string): Promise<void> {
    await super.stopSandbox(id)
    this.sandboxes.get(id)?.pause?.kill()
  }

  async create(sandboxId: string, given: ContainerConfig): Promise<string> {
    for (const { hostPath: volume, ownership } of given.mounts)
      if (ownership && this.options.level.users) await applyOwnership(volume, ownership)
    const mounts = await Promise.all(
      given.mounts.map(async (mount) => {
        if (mount.image !== undefined) return imageMount(mount, this.options.level, this.options.hidden)
        const { subPath, ...rest } = mount
        return subPath ? { ...rest, hostPath: await resolveSubPath(mount.hostPath, subPath).catch(throwConfigError) } : rest
      }),
    )
    const config = { ...given, mounts }
    const entry = this.newEntry(sandboxId, config, qualifiedImage(config.image), this.options.directory)
    const { runAsUser: uid = 0, runAsGroup: gid = 0, supplementalGroups } = config.security
    if (this.options.level.users) entry.user = { uid, gid, supplementalGroups: [...new Set([gid, ...supplementalGroups])] }
    this.containers.set(entry.id, entry)
    return entry.id
  }

  async exec(entry: ProcessEntry, { command, stdin, tty }: ExecOptions): Promise<ExecProcess> {
    const { level } = this.options
    const child = await enterProcess(this.specFor(entry, command, { stdin, tty }), level, entry.process?.init())
    const { pid } = child
    return {
      child,
      dropsInputOnClose: tty && level.tools['script'] !== undefined,
      kill: () => void (pid && killTree(pid)),
      resize: (width, height) => void (pid && resizeTerminal(pid, width, height, level)),
    }
  }

  resizeTerminal(entry: ContainerEntry, width: number, height: number): void {
    const init = entry.process?.init()
    if (init !== undefined) resizeTerminal(init, width, height, this.options.level)
  }

  /** Returns the spec for executing a command in this container. */
  private specFor(
    entry: ProcessEntry,
    command: readonly string[],
    options: { readonly stdin: boolean; readonly tty: boolean },
  ): ProcessSpec {
    const spec = entry.spec
    if (!spec) throw new CodedError('NotFound', `container "${entry.id}" is not running`)
    // TERM depends on whether the session has a terminal, even if the container has none.
    const env = options.tty && !spec.env['TERM'] ? { ...spec.env, TERM: 'xterm' } : spec.env
    const [program = ''] = command
    if (!this.visible(entry, program)) {
      const busybox = findApplet(program)
      if (!busybox) throw new CodedError('StartContainer', notFound(program, spec.env['PATH']))
      return { ...spec, env, argv: [busybox, ...command], ...options }
    }
    return { ...spec, env, argv: command, ...options }
  }

  /** Kills everything at once. */
  killAll(): void {
    for (const entry of this.containers.values()) if (entry.state.type === 'running') entry.process?.kill()
    for (const { pause } of this.sandboxes.values()) pause?.kill()
    killMarked(`${this.options.cluster}/`)
  }

  protected async launch(entry: ProcessEntry): Promise<void> {
    const { config } = entry
    const { level } = this.options
    mkdirSync(entry.directory, { recursive: true })
    const argv = this.commandOf(entry)
    this.#launchers ??= replaceLaunchers(this.options.programs, this.makeHome(entry), level.name === 'ns' ? '/' : this.options.directory)
    const launchers = await this.#launchers
    refuseLaunchers(config.image, argv, launchers)
    const env = this.environmentOf(entry, launchers)
    const messageFile = createMessageFile(entry)
    const group = (entry.sandbox.group ?? this.options.groups)?.make(entry.id.slice(0, 24), config)
    if (group) entry.group = group
    const rootfs = level.name === 'ns' ? this.rootfsOf(entry, messageFile) : undefined
    const cwd = config.workingDir || (rootfs ? '/' : entry.directory)
    if (rootfs && !existsSync(cwd)) mkdirSync(rootfs.writablePlace(cwd), { recursive: true })
    const spec: ProcessSpec = {
      argv,
      env,
      cwd,
      hostname: entry.sandbox.config.hostname,
      stdin: config.stdin,
      tty: config.tty,
      security: config.security,
      namespaces: entry.sandbox.config.namespaces,
      sharesWith: config.targetContainerId
        ? this.running(config.targetContainerId).process?.init()
        : this.readySandbox(entry.sandbox.id).pause?.pid,
      ...(entry.sandbox.config.sysctls ? { sysctls: entry.sandbox.config.sysctls } : {}),
      ...(group ? { joining: group.joining } : {}),
      ...(rootfs ? { rootfs } : {}),
    }
    if (!this.visible(entry, argv[0] ?? '')) throw new Error(notFound(argv[0] ?? '', env['PATH']))
    entry.spec = spec
    // The kernel kills a container's leftover processes only if it had its own PID namespace.
    const ownsProcesses = rootfs && !spec.sharesWith && spec.namespaces?.pid !== 'node'
    await this.run(
      entry,
      () => startProcess(spec, level),
      () => void (ownsProcesses || killMarked(`${this.options.cluster}/${entry.id}`)),
    )
  }

  private commandOf({ config }: ContainerEntry): readonly string[] {
    const resolved = resolveImage(config, imageHost)
    if (resolved.type === 'none') throw new Error(resolved.message)
    if (resolved.type === 'program') return resolved.argv
    const inside = this.options.level.name === 'ns'
    if (inside && resolved.path) return [resolved.path, ...resolved.args]
    return builtInCommand(resolved.program, resolved.args, inside ? programsInside : this.options.programs, process.execPath)
  }

  private environmentOf(entry: ContainerEntry, launchers: readonly ClientName[]): Record<string, string> {
    const { config, sandbox } = entry
    const programs = this.options.level.name === 'ns' ? programsInside : this.options.programs
    const env: Record<string, string> = {
      PATH: hostPath(),
      HOME: this.makeHome(entry),
      ...findImage(config.image)?.env,
      HOSTNAME: sandbox.config.hostname,
      ...(config.tty ? { TERM: 'xterm' } : {}),
    }
    for (const { name, value } of config.env) put(env, name, value)
    env['PATH'] = withoutLaunchers(env['PATH'] ?? '', launchers, programs)
    env[markerVariable] = `${this.options.cluster}/${entry.id}`
    if (this.options.level.name === 'plain') env['TROUPE_ROOT'] = entry.directory
    const { names } = sandbox.config
    if (names && (this.options.level.name === 'plain' || !names.inFile)) {
      env['TROUPE_DNS'] = names.server
      env['TROUPE_DNS_SEARCH'] = names.searches.join(' ')
    }
    if (sandbox.config.hostNetwork) env['TROUPE_HOST_NETWORK'] = '1'
    else {
      env['NODE_OPTIONS'] = [`--require=${programs}/pod-shim.cjs`, env['NODE_OPTIONS']].filter(Boolean).join(' ')
      env['PYTHONPATH'] = [programs, env['PYTHONPATH']].filter(Boolean).join(':')
    }
    return env
  }

  /** Only an overlay keeps a container's writes out of the user's real home directory. */
  private makeHome({ directory }: ContainerEntry): string {
    const { name, root } = this.options.level
    if (root === 'overlay') return homeDirectory() ?? '/'
    const home = join(directory, name === 'ns' ? 'fresh/run/home' : 'home')
    mkdirSync(home, { recursive: true })
    return name === 'ns' ? '/run/home' : home
  }

  private rootfsOf(entry: ContainerEntry, messageFile: string): Rootfs {
    const { config, sandbox, directory } = entry
    const file = (hostPath: string | undefined, containerPath: string) =>
      hostPath && !config.mounts.some((mount) => mount.containerPath === containerPath)
        ? [{ hostPath, containerPath, readOnly: false }]
        : []
    writeFileSync(join(directory, 'hostname'), `${sandbox.config.hostname}\n`)
    return prepareRootfs({
      directory,
      kind: this.options.level.root,
      readOnly: config.security.readOnlyRootFilesystem,
      hidden: this.options.hidden,
      shell: shellOf(config),
      files: Object.fromEntries(
        Object.entries(findImage(config.image)?.files ?? {}).map(([path, name]) => [path, builtInFile(this.options.programs, name)]),
      ),
      mounts: [
        ...file(sandbox.config.hostsFile, '/etc/hosts'),
        ...file(sandbox.config.resolvConfFile, '/etc/resolv.conf'),
        ...file(existsSync('/etc/hostname') ? join(directory, 'hostname') : undefined, '/etc/hostname'),
        ...file(this.options.programs, programsInside),
        // The container's private /tmp and /run would hide a Node that is installed there, and the libraries of a shared build.
        ...[process.execPath, join(process.execPath, '../../lib')]
          .filter((path) => /^\/(tmp|run)\//.test(path) && existsSync(path))
          .map((path) => ({ hostPath: path, containerPath: path, readOnly: true })),
        ...file(this.options.level.root === 'overlay' ? emptyKubeFolder(directory) : undefined, join(homeDirectory() ?? '/', '.kube')),
        ...file(messageFile, config.terminationMessagePath),
        ...(entry.group?.mounts ?? []),
        ...config.mounts,
      ],
    })
  }

  /** Reports whether the container can find this program: on its PATH, or at its path on the host or in a volume. */
  private visible(entry: ProcessEntry, program: string): boolean {
    const path = entry.config.env.find(({ name }) => name === 'PATH')?.value ?? hostPath()
    if (!program.startsWith('/')) return program.includes('/') || findProgram(program, path) !== undefined
    if (program.startsWith(`${programsInside}/`) || findImage(entry.config.image)?.files?.[program] || findProgram(program, path))
      return true
    const rootfs = entry.spec?.rootfs
    return (
      entry.config.mounts.some(
        ({ containerPath, hostPath: source }) =>
          program.startsWith(`${containerPath}/`) && existsSync(join(source, program.slice(containerPath.length))),
      ) ||
      (rootfs !== undefined && existsSync(rootfs.writablePlace(program)))
    )
  }
}

/**
 * Returns the program that replaces the host's shell in a container, if any. That is bash if a variable has a name such as `data-1`, which
 * only bash passes on, and otherwise busybox for busybox images.
 */
function shellOf({ image, env }: ContainerConfig): string | undefined {
  const bash = env.every(({ name }) => isShellName(name)) ? undefined : findProgram('bash')
  return bash ?? (findImage(image)?.busybox ? findApplet('sh') : undefined)
}

function throwConfigError(error: Error): never {
  throw new CodedError('CreateContainerConfig', error.message)
}

function notFound(program: string, path: string | undefined): string {
  return program.includes('/')
    ? `exec: "${program}": stat ${program}: no such file or directory`
    : `exec: "${program}": executable file not found in $PATH${path ? '' : ' (PATH is empty)'}`
}
