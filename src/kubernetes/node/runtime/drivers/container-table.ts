/**
 * The sandboxes and containers of all nodes in one cluster, with their lifecycle. A restarted kubelet recovers its pods from this table.
 * Each runtime subclasses it to implement starting a container and executing in one.
 */
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { chmodSync, closeSync, fstatSync, openSync, readSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import type {
  Container,
  ContainerConfig,
  ContainerResources,
  ContainerState,
  ContainerUser,
  ExecOptions,
  RuntimeState,
  Sandbox,
  SandboxConfig,
} from '../runtime.js'
import type { ContainerGroup } from './cgroups.js'
import { type LogFile, openLogFile } from './log-file.js'
import type { ContainerProcess } from './processes.js'

export interface ContainerEntry {
  readonly id: string
  readonly sandbox: SandboxEntry
  config: ContainerConfig
  readonly createdAt: number
  readonly imageId: string
  readonly directory: string
  readonly output: EventEmitter
  state: ContainerState
  process?: ContainerProcess
  user?: ContainerUser
  /** Settles when the start in progress has succeeded or failed. */
  starting?: Promise<void>
  log?: LogFile
  group?: ContainerGroup
  /** Set when the container was killed for exceeding its memory limit. */
  outOfMemory?: boolean
  ended: Promise<void>
}

export interface SandboxEntry {
  readonly id: string
  config: SandboxConfig
  readonly createdAt: number
  /** Present where the machine has control groups. */
  group?: ContainerGroup | undefined
  ready: boolean
}

/** A command running in a container. */
export interface ExecProcess {
  readonly child: ChildProcess
  /** Set for a terminal made by script(1), which discards what is still in its input pipe when that closes. */
  readonly dropsInputOnClose?: boolean
  kill(): void
  resize(width: number, height: number): void
}

export abstract class ContainerTable<Entry extends ContainerEntry = ContainerEntry, Pod extends SandboxEntry = SandboxEntry> {
  readonly events = new EventEmitter().setMaxListeners(0)
  protected readonly sandboxes = new Map<string, Pod>()
  protected readonly containers = new Map<string, Entry>()

  abstract runSandbox(config: SandboxConfig): Promise<string>
  abstract create(sandboxId: string, config: ContainerConfig): Promise<string>
  abstract exec(entry: Entry, options: ExecOptions): ExecProcess | Promise<ExecProcess>
  abstract resizeTerminal(entry: Entry, width: number, height: number): void
  /** Prepares the container and calls run(). A rejection becomes its StartError. */
  protected abstract launch(entry: Entry): Promise<void>

  list(node: string): RuntimeState {
    return {
      sandboxes: [...this.sandboxes.values()]
        .filter(({ config }) => config.node === node)
        .map((each): Sandbox => ({ id: each.id, config: each.config, createdAt: each.createdAt, ready: each.ready })),
      containers: [...this.containers.values()].filter(({ sandbox }) => sandbox.config.node === node).map(describe),
    }
  }

  all(): Entry[] {
    return [...this.containers.values()]
  }

  async stopSandbox(id: string): Promise<void> {
    const sandbox = this.sandboxes.get(id)
    if (!sandbox) return
    sandbox.ready = false
    await Promise.all(this.inSandbox(id).map((container) => this.stop(container.id, 0)))
  }

  async removeSandbox(id: string): Promise<void> {
    await this.stopSandbox(id)
    await Promise.all(this.inSandbox(id).map((container) => this.remove(container.id)))
    this.sandboxes.get(id)?.group?.remove()
    this.sandboxes.delete(id)
  }

  updateSandbox(id: string, resources: ContainerResources): void {
    const sandbox = this.readySandbox(id)
    if (!sandbox.group) throw new CodedError('NotSupported', 'the pod has no control group of its own')
    sandbox.group.update(resources)
    sandbox.config = { ...sandbox.config, resources }
  }

  readySandbox(id: string): Pod {
    const sandbox = this.sandboxes.get(id)
    if (!sandbox?.ready) throw new CodedError('NotFound', `sandbox "${id}" is not running`)
    return sandbox
  }

  async start(id: string): Promise<void> {
    const entry = this.get(id)
    if (entry.state.type !== 'created') throw new CodedError('StartContainer', `container "${id}" was started before`)
    // A restarted kubelet may repeat a start that is still under way.
    entry.starting ??= this.startOnce(entry)
    await entry.starting
  }

  private async startOnce(entry: Entry): Promise<void> {
    const at = Date.now()
    try {
      await this.launch(entry)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      entry.log?.close()
      this.settle(entry, { type: 'exited', startedAt: at, finishedAt: Date.now(), code: 128, reason: 'StartError', message })
      throw new CodedError('StartContainer', message)
    }
  }

  update(id: string, resources: ContainerResources): void {
    const entry = this.running(id)
    if (!entry.group) throw new CodedError('NotSupported', 'this node has no control groups')
    entry.group.update(resources)
    const { memoryLimitBytes: _m, cpuLimitMillis: _l, cpuRequestMillis: _r, ...rest } = entry.config
    entry.config = { ...rest, ...resources }
  }

  /** Resolves when the container has exited. */
  async stop(id: string, graceMs: number): Promise<void> {
    const entry = this.containers.get(id)
    await entry?.starting?.catch(() => {})
    if (!entry?.process || entry.state.type === 'exited') return
    let timer: NodeJS.Timeout | undefined
    if (graceMs > 0) {
      entry.process.signal((entry.config.stopSignal ?? 'SIGTERM') as NodeJS.Signals)
      timer = setTimeout(() => entry.process?.kill(), Math.min(graceMs, 2 ** 31 - 1))
    } else entry.process.kill()
    await entry.ended
    clearTimeout(timer)
  }

  async remove(id: string): Promise<void> {
    const entry = this.containers.get(id)
    if (!entry) return
    await this.stop(id, 0)
    if (this.containers.delete(id)) await this.discard(entry)
  }

  /** Returns the entry of a running container. Throws NotFound otherwise. */
  running(id: string): Entry {
    const entry = this.get(id)
    if (entry.state.type !== 'running') throw new CodedError('NotFound', `container "${id}" is not running`)
    return entry
  }

  get(id: string): Entry {
    const entry = this.containers.get(id)
    if (!entry) throw new CodedError('NotFound', `container "${id}" does not exist`)
    return entry
  }

  /** Frees what a removed container held. */
  protected discard(entry: ContainerEntry): Promise<void> {
    return rm(entry.directory, { recursive: true, force: true })
  }

  protected newEntry(sandboxId: string, config: ContainerConfig, imageId: string, directory: string): ContainerEntry {
    const sandbox = this.readySandbox(sandboxId)
    const id = randomBytes(32).toString('hex')
    const entry: ContainerEntry = {
      id,
      sandbox,
      config,
      imageId,
      createdAt: Date.now(),
      directory: join(directory, 'containers', id.slice(0, 24)),
      output: new EventEmitter(),
      state: { type: 'created' },
      ended: Promise.resolve(),
    }
    entry.output.setMaxListeners(0)
    return entry
  }

  /** Starts the process, logs its output and records its exit. Resolves once it runs. */
  protected async run(entry: Entry, start: () => ContainerProcess | Promise<ContainerProcess>, afterExit = () => {}): Promise<void> {
    const { config, group } = entry
    const log = openLogFile(config.logPath, config.logLimits)
    entry.log = log
    const child = await Promise.resolve().then(start)
    entry.process = child
    const startedAt = Date.now()
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream]?.on('data', (chunk: Buffer) => {
        log.write(stream, chunk)
        entry.output.emit('data', stream, chunk)
      })
    await child.started
    entry.state = { type: 'running', startedAt }
    this.events.emit('container', entry.sandbox.config.node, describe(entry))
    entry.ended = child.exited.then(({ code, signal }) => {
      afterExit()
      log.close()
      const reason = entry.outOfMemory || (code !== 0 && group?.hasKilled()) ? 'OOMKilled' : code === 0 ? 'Completed' : 'Error'
      const message = terminationMessage(config, messageFileOf(entry), log, code) || (code === 0 ? '' : this.explainFailure(log.tail()))
      this.settle(entry, {
        type: 'exited',
        startedAt,
        finishedAt: Date.now(),
        code,
        ...(signal === undefined ? {} : { signal }),
        reason,
        message,
      })
    })
  }

  /** Derives a termination message from the log tail, for a failed container that wrote none. */
  protected explainFailure(_logTail: string): string {
    return ''
  }

  private settle(entry: ContainerEntry, state: ContainerState): void {
    entry.group?.remove()
    entry.state = state
    entry.output.emit('end')
    this.events.emit('container', entry.sandbox.config.node, describe(entry))
  }

  protected inSandbox(id: string): Entry[] {
    return [...this.containers.values()].filter(({ sandbox }) => sandbox.id === id)
  }
}

export const messageFileOf = (entry: Pick<ContainerEntry, 'directory'>): string => join(entry.directory, 'termination-log')

/** Creates the file to mount at terminationMessagePath. */
export function createMessageFile(entry: Pick<ContainerEntry, 'directory'>): string {
  const messageFile = messageFileOf(entry)
  writeFileSync(messageFile, '')
  // The file must be writable by any container user, regardless of the umask.
  chmodSync(messageFile, 0o666)
  return messageFile
}

function describe(entry: ContainerEntry): Container {
  const { id, sandbox, config, createdAt, state } = entry
  return {
    id,
    sandboxId: sandbox.id,
    podUid: sandbox.config.uid,
    name: config.name,
    attempt: config.attempt,
    image: config.image,
    imageId: entry.imageId,
    createdAt,
    logPath: config.logPath,
    labels: config.labels,
    state,
    ...(entry.user ? { user: entry.user } : {}),
  }
}

/** Returns up to 4 KiB of the termination message file. With FallbackToLogsOnError, an empty file and a failure, returns the log tail. */
function terminationMessage(config: ContainerConfig, file: string, log: LogFile, code: number): string {
  let message = ''
  try {
    const fd = openSync(file, 'r')
    const buffer = Buffer.alloc(4096)
    message = buffer.toString('utf8', 0, readSync(fd, buffer, 0, buffer.length, Math.max(0, fstatSync(fd).size - buffer.length)))
    closeSync(fd)
  } catch {}
  return message || (config.terminationMessagePolicy === 'FallbackToLogsOnError' && code !== 0 ? log.tail() : '')
}
