/**
 * The `sim` runtime. Its containers follow a scripted plan (simulated-plan.ts) in virtual or real time, and use no process, file or socket.
 * It serves clusters with thousands of nodes, and the simulator, where the seed decides how long each operation takes.
 *
 * A pod's troupe.dev/ annotations arrive as container labels (kubelet/container-config.ts). Network probes succeed
 * (createSimulatedProber()).
 */
import { asHeartbeat, type Clock, sleep, type Timer } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Random } from '../../../base/random.js'
import { findImage, parseImage, qualifiedImage } from './images.js'
import type {
  Connection,
  Container,
  ContainerConfig,
  ContainerState,
  ExecResult,
  PulledImage,
  ResumedContainer,
  Runtime,
  RuntimeEvent,
  RuntimeInfo,
  RuntimeState,
  SandboxConfig,
  ScriptedExit,
  Session,
} from './runtime.js'
import { planExec, standardOutput } from './simulated-commands.js'
import { type ContainerPlan, type Durations, planContainer, usualDurations } from './simulated-plan.js'
import { SimulatedWaits } from './simulated-waits.js'

export { realTimeDurations, usualDurations } from './simulated-plan.js'

/** The kubelet's default containerLogMaxSize. Simulated logs are not rotated. */
const logCharsMax = 10 * 2 ** 20
const logChunkBytes = 64 * 1024
const messageAnnotation = 'troupe.dev/termination-message'

interface Sandbox {
  readonly id: string
  readonly config: SandboxConfig
  readonly createdAt: number
  ready: boolean
  skipsWaits?: boolean
}
/** One run of a container. */
interface Run {
  readonly id: string
  readonly sandbox: Sandbox
  readonly config: Pick<ContainerConfig, 'name' | 'attempt' | 'image' | 'logPath' | 'labels' | 'terminationMessagePolicy'>
  readonly imageId: string
  readonly createdAt: number
  readonly plan: ContainerPlan
  state: ContainerState
  /** When it exits by itself, if it is running and does. */
  exitsAt?: number | undefined
  timer?: Timer
  /** Ends the wait for its start. */
  startNow?: () => void
  /** Callbacks to run when the container exits. */
  readonly waiting: (() => void)[]
}

/** A simulated node's sandboxes, containers and logs. They are kept outside the Runtime, so that they survive a kubelet crash. */
export interface SimulatedMachine {
  readonly sandboxes: Map<string, Sandbox>
  readonly runs: Map<string, Run>
  /** A reader keeps its entry after the log is removed, as it would an open file. */
  readonly logs: Map<string, { text: string }>
  readonly listeners: Set<(event: RuntimeEvent) => void>
  readonly waits: SimulatedWaits
  /** Called with each change, where the machine itself cannot outlive its kubelet. restoreMachine() takes them back. */
  record?: (sandboxId: string, change: MachineChange) => void
}

export type MachineChange =
  | { readonly type: 'sandbox'; readonly sandbox: Sandbox }
  | { readonly type: 'run'; readonly run: Omit<Run, 'sandbox' | 'timer' | 'startNow' | 'waiting'> }
  | { readonly type: 'log'; readonly path: string; readonly text: string; readonly isFirst: boolean }
  | { readonly type: 'run-removed'; readonly id: string }
  | { readonly type: 'sandbox-removed' }

/** Applies the recorded changes of one sandbox. */
export function restoreMachine({ sandboxes, runs, logs }: SimulatedMachine, changes: readonly MachineChange[]): void {
  const latest = changes.findLast((change) => change.type === 'sandbox')
  if (!latest) return
  const { sandbox } = latest
  sandboxes.set(sandbox.id, sandbox)
  for (const change of changes) {
    if (change.type === 'run') runs.set(change.run.id, { ...change.run, sandbox, waiting: [] })
    if (change.type === 'run-removed') runs.delete(change.id)
    if (change.type === 'log') logs.set(change.path, { text: (change.isFirst ? '' : logs.get(change.path)?.text) + change.text })
  }
}

export function createSimulatedMachine(): SimulatedMachine {
  return { sandboxes: new Map(), runs: new Map(), logs: new Map(), listeners: new Set(), waits: new SimulatedWaits() }
}

/** Leaves the machine as containerd finds it after a reboot. Its kubelet must have stopped. */
export function powerOffMachine({ sandboxes, runs }: SimulatedMachine, now: number): void {
  for (const sandbox of sandboxes.values()) sandbox.ready = false
  for (const run of runs.values()) {
    run.timer?.cancel()
    if (run.state.type === 'created') runs.delete(run.id)
    if (run.state.type !== 'running') continue
    run.state = { type: 'exited', startedAt: run.state.startedAt, finishedAt: now, code: 255, reason: 'Unknown', message: '' }
  }
}

export interface SimulatedOptions {
  readonly clock: Clock
  readonly random: Random
  readonly node: string
  readonly machine?: SimulatedMachine
  readonly durations?: Durations
  /** Nothing is guessed from commands and image names. Only troupe.dev/ annotations and `troupe-missing-image` script a failure. */
  readonly assumesSuccess?: boolean
  /** The capacity to report. The defaults are 8 CPUs and 32 GiB. */
  readonly cpus?: number
  readonly memoryBytes?: number
}

export function createSimulatedRuntime(options: SimulatedOptions): Runtime {
  const node = new SimulatedNode(options)
  const { sandboxes, runs, listeners } = node.machine
  return {
    simulation: {
      exit: (id, exit) => node.exit(id, exit),
      writeLog: (id, text) => node.writeLog(id, text),
      resume: (sandbox, containers) => node.resume(sandbox, containers),
      skipWaits: (podUid) => node.skipWaits(podUid),
      tasks: () => node.machine.waits.tasks(options.clock),
    },
    info: async () => infoOf(options),
    list: async () => ({ sandboxes: [...sandboxes.values()].map((each) => ({ ...each })), containers: [...runs.values()].map(describe) }),
    watch(listener) {
      listeners.add(listener)
      return { cancel: () => void listeners.delete(listener) }
    },
    pullImage: (image, command, pull) => node.pullImage(image, command, pull?.policy === 'Never'),
    runSandbox: (config) => node.runSandbox(config),
    mountMemory: async () => true,
    stopSandbox: (id) => node.stopSandbox(id),
    removeSandbox: (id) => node.removeSandbox(id),
    createContainer: (sandboxId, config) => node.createContainer(sandboxId, config),
    startContainer: (id) => node.startContainer(id),
    updateContainer: async () => {},
    stopContainer: (id, graceMs) => node.stopContainer(id, graceMs),
    removeContainer: (id) => node.removeContainer(id),
    execSync: async (id, command, timeoutMs) => execResult(node.find(id), options.assumesSuccess ? ['true'] : command, timeoutMs),
    exec: async (): Promise<Session> => {
      throw new CodedError(
        'NotFound',
        'Cannot run a command in a simulated pod: it has no programs, and no stand-in matches. Use the oci runtime, or add a stand-in',
      )
    },
    attach: async (id) => silentSession(node.find(id)),
    dial: async (): Promise<Connection> => {
      throw new CodedError('NotFound', 'Cannot dial a simulated pod: nothing listens in it, and no stand-in matches')
    },
    readLog: (path, logOptions) => node.readLog(path, logOptions),
    removeLogs: (directory) => node.removeLogs(directory),
    stats: async () =>
      [...runs.values()]
        .filter(({ state }) => state.type === 'running')
        .map((run) => ({ id: run.id, podUid: run.sandbox.config.uid, name: run.config.name, cpuNanoseconds: 0, memoryBytes: 0 })),
    close() {},
  }
}

function infoOf({ node, cpus = 8, memoryBytes = 32 * 2 ** 30 }: SimulatedOptions): RuntimeInfo {
  return {
    name: 'troupe-sim',
    version: '1.0.0',
    level: 'simulated',
    reason: 'containers are simulated and run no program',
    resizes: true,
    operatingSystem: 'linux',
    architecture: 'amd64',
    osImage: 'Troupe',
    kernelVersion: '0',
    cpus,
    memoryBytes,
    ephemeralBytes: 100 * 2 ** 30,
    machineId: node,
    bootId: node,
  }
}

/** Implements the Runtime methods that take time or change the machine's state. */
class SimulatedNode {
  readonly machine: SimulatedMachine
  readonly #clock: Clock
  readonly #random: Random
  readonly #durations: Durations
  readonly #guesses: boolean

  constructor({ clock, random, durations = usualDurations, machine = createSimulatedMachine(), assumesSuccess }: SimulatedOptions) {
    this.#guesses = !assumesSuccess
    this.machine = machine
    this.#clock = clock
    this.#random = random
    this.#durations = durations
    const restored = [...machine.runs.values()].filter(({ state, timer }) => state.type === 'running' && !timer)
    for (const run of restored) if (run.exitsAt) this.#scheduleExit(run, Math.max(0, run.exitsAt - clock.now()))
  }

  find(id: string): Run {
    const run = this.machine.runs.get(id)
    if (!run) throw new CodedError('NotFound', `container "${id}" does not exist`)
    return run
  }

  async pullImage(image: string, command: readonly string[], isLookup: boolean): Promise<PulledImage> {
    const name = parseImage(image)?.repository
    const isUnknown = this.#guesses && !findImage(image) && !command.length && /(^|\/)(invalid|missing|nonexistent)/.test(name ?? '')
    if (isUnknown || image.includes('troupe-missing-image'))
      throw new CodedError(
        isLookup ? 'ErrImageNeverPull' : 'ImagePull',
        `failed to pull and unpack image "${qualifiedImage(image)}": not found`,
      )
    await this.#pause(this.#random.between(...this.#durations.pull), `pulling image ${image}`)
    return { id: qualifiedImage(image), sizeBytes: 1024, ...(this.#guesses && runsAsRoot(image) ? { user: 0 } : {}) }
  }

  async runSandbox(config: SandboxConfig): Promise<string> {
    await this.#pause(this.#random.between(...this.#durations.sandbox), `starting pod ${config.namespace}/${config.name}`)
    return this.#addSandbox(config).id
  }

  #addSandbox(config: SandboxConfig): Sandbox {
    const sandbox: Sandbox = { id: this.#newId(), config, createdAt: this.#clock.now(), ready: true }
    this.machine.sandboxes.set(sandbox.id, sandbox)
    this.machine.record?.(sandbox.id, { type: 'sandbox', sandbox })
    return sandbox
  }

  async stopSandbox(id: string): Promise<void> {
    const sandbox = this.machine.sandboxes.get(id)
    if (sandbox?.ready) {
      sandbox.ready = false
      this.machine.record?.(id, { type: 'sandbox', sandbox })
    }
    await Promise.all(this.#runsIn(id).map((run) => this.#stop(run, 0)))
  }

  async removeSandbox(id: string): Promise<void> {
    await Promise.all(this.#runsIn(id).map((run) => this.#stop(run, 0)))
    for (const run of this.#runsIn(id)) this.machine.runs.delete(run.id)
    this.machine.sandboxes.delete(id)
    this.machine.record?.(id, { type: 'sandbox-removed' })
  }

  async createContainer(sandboxId: string, config: ContainerConfig): Promise<string> {
    const sandbox = this.machine.sandboxes.get(sandboxId)
    if (!sandbox?.ready) throw new CodedError('NotFound', `sandbox "${sandboxId}" is not running`)
    const { name, attempt, image, logPath, labels, terminationMessagePolicy } = config
    const run: Run = {
      id: this.#newId(),
      sandbox,
      config: { name, attempt, image, logPath, labels, terminationMessagePolicy },
      imageId: qualifiedImage(image),
      createdAt: this.#clock.now(),
      plan: planContainer(this.#guesses ? config : { ...config, image: '', command: [], args: [] }, this.#random, this.#durations),
      state: { type: 'created' },
      waiting: [],
    }
    this.machine.runs.set(run.id, run)
    return run.id
  }

  async startContainer(id: string): Promise<void> {
    const run = this.find(id)
    await new Promise<void>((resolve) => {
      const timer = this.#after(run.sandbox.skipsWaits ? 0 : run.plan.startMs, 'the start', run, resolve)
      run.startNow = () => resolve(timer.cancel())
    })
    if (run.state.type !== 'created' || !this.machine.runs.has(id) || !run.sandbox.ready) return
    this.#begin(run, this.#clock.now())
  }

  skipWaits(podUid: string): void {
    for (const sandbox of this.machine.sandboxes.values()) if (sandbox.config.uid === podUid) sandbox.skipsWaits = true
    for (const run of this.machine.runs.values()) if (run.sandbox.skipsWaits) run.startNow?.()
  }

  resume(config: SandboxConfig, containers: readonly ResumedContainer[]): RuntimeState {
    const sandbox = this.#addSandbox(config)
    for (const { id, startedAt, config } of containers) {
      const plan = planContainer({ ...config, runsToCompletion: false }, this.#random, this.#durations)
      const run: Run = {
        id,
        sandbox,
        config,
        imageId: qualifiedImage(config.image),
        createdAt: startedAt,
        plan,
        state: { type: 'created' },
        waiting: [],
      }
      this.machine.runs.set(id, run)
      this.#begin(run, startedAt)
    }
    return { sandboxes: [{ ...sandbox }], containers: this.#runsIn(sandbox.id).map(describe) }
  }

  #begin(run: Run, startedAt: number): void {
    const { runMs } = run.plan
    run.state = { type: 'running', startedAt }
    run.exitsAt = runMs === undefined ? undefined : this.#clock.now() + runMs
    this.machine.logs.delete(run.config.logPath)
    this.writeLog(run.id, `${run.config.name} of ${run.sandbox.config.name} started`)
    this.#emit(run)
    if (runMs !== undefined) this.#scheduleExit(run, runMs)
  }

  #scheduleExit(run: Run, inMs: number): void {
    run.timer = this.#after(inMs, 'the exit', run, () => this.#finish(run))
  }

  #finish(run: Run): void {
    const { code, output, message } = run.plan
    if (output) this.#append(run, output)
    this.#exit(run, { code, message: run.config.labels[messageAnnotation] ?? message })
  }

  exit(id: string, exit: ScriptedExit): boolean {
    const run = this.machine.runs.get(id)
    if (run?.state.type !== 'running') return false
    this.#exit(run, exit)
    return true
  }

  writeLog(id: string, text: string): boolean {
    const run = this.machine.runs.get(id)
    if (run?.state.type !== 'running') return false
    if (!this.#append(run, text)) throw new CodedError('OutputTooLarge', "a simulated container's log holds at most 10 MiB")
    return true
  }

  /** Returns false if the log is full. */
  #append(run: Run, text: string): boolean {
    const { logs } = this.machine
    const time = `${new Date(this.#clock.now()).toISOString().slice(0, -1)}000000Z`
    const lines = text.replace(/\n$/, '').split('\n')
    const file = logs.get(run.config.logPath) ?? { text: '' }
    const added = lines.map((line) => `${time} stdout F ${line}\n`).join('')
    if (file.text.length + added.length > logCharsMax) return false
    this.machine.record?.(run.sandbox.id, { type: 'log', path: run.config.logPath, text: added, isFirst: file.text === '' })
    file.text += added
    logs.set(run.config.logPath, file)
    return true
  }

  async stopContainer(id: string, graceMs: number): Promise<void> {
    const run = this.machine.runs.get(id)
    if (run) await this.#stop(run, graceMs)
  }

  async removeContainer(id: string): Promise<void> {
    const run = this.machine.runs.get(id)
    if (!run) return
    await this.#stop(run, 0)
    if (this.machine.runs.delete(id)) this.machine.record?.(run.sandbox.id, { type: 'run-removed', id })
  }

  async *readLog(path: string, { follow, tailLines, finished, signal }: Parameters<Runtime['readLog']>[1]): AsyncGenerator<Uint8Array> {
    const file = this.machine.logs.get(path) ?? { text: '' }
    let at = tailLines === undefined ? 0 : startOfTail(file.text, tailLines)
    while (!signal.aborted) {
      const isFinished = finished()
      const { text } = file
      const bytes = new TextEncoder().encode(text.slice(at))
      for (let sent = 0; sent < bytes.length; sent += logChunkBytes) yield bytes.subarray(sent, sent + logChunkBytes)
      at = text.length
      if (!follow || isFinished) return
      await sleep(this.#clock, 200, undefined, asHeartbeat)
    }
  }

  async removeLogs(directory: string): Promise<void> {
    const { logs } = this.machine
    for (const path of [...logs.keys()]) if (`${path}/`.startsWith(`${directory}/`)) logs.delete(path)
  }

  /** The container exits with 0 after its plan's stopMs, or is killed when the grace period ends first. */
  async #stop(run: Run, graceMs: number): Promise<void> {
    if (run.state.type !== 'running') return
    const exited = new Promise<void>((resolve) => run.waiting.push(resolve))
    const isGraceful = run.plan.stopMs <= graceMs
    run.timer?.cancel()
    run.timer = this.#after(isGraceful ? run.plan.stopMs : graceMs, 'the stop', run, () =>
      this.#exit(run, isGraceful ? { code: 0 } : { code: 137, signal: 9 }),
    )
    await exited
  }

  #exit(run: Run, exit: Partial<ScriptedExit> & { readonly code: number; readonly signal?: number }): void {
    const { code, signal, reason = code === 0 ? 'Completed' : 'Error', message = run.config.labels[messageAnnotation] ?? '' } = exit
    const fallsBack = run.config.terminationMessagePolicy === 'FallbackToLogsOnError' && code !== 0
    if (run.state.type !== 'running') return
    run.timer?.cancel()
    run.state = {
      type: 'exited',
      startedAt: run.state.startedAt,
      finishedAt: this.#clock.now(),
      code,
      ...(signal === undefined ? {} : { signal }),
      reason,
      message: lastBytes(message, 4096) || (fallsBack ? logTail(this.machine.logs.get(run.config.logPath)?.text ?? '') : ''),
    }
    this.#emit(run)
    for (const resolve of run.waiting.splice(0)) resolve()
  }

  #emit(run: Run): void {
    const { id, config, imageId, createdAt, plan, state, exitsAt } = run
    this.machine.record?.(run.sandbox.id, { type: 'run', run: { id, config, imageId, createdAt, plan, state, exitsAt } })
    for (const listener of this.machine.listeners) listener({ type: 'container', container: describe(run) })
  }

  #runsIn(sandboxId: string): Run[] {
    return [...this.machine.runs.values()].filter((run) => run.sandbox.id === sandboxId)
  }

  #newId(): string {
    return Array.from(this.#random.bytes(32), (byte) => byte.toString(16).padStart(2, '0')).join('')
  }

  #after(ms: number, step: string, { config, sandbox: { config: pod } }: Run, then: () => void): Timer {
    return this.machine.waits.after(this.#clock, ms, `${step} of container ${config.name} in pod ${pod.namespace}/${pod.name}`, then)
  }

  #pause(ms: number, what: string): Promise<void> {
    return new Promise((resolve) => this.machine.waits.after(this.#clock, ms, what, resolve))
  }
}

/** The offset of the last `lines` lines of a log. */
function startOfTail(log: string, lines: number): number {
  let at = log.length
  for (let left = lines; left > 0 && at > 0; left--) at = log.lastIndexOf('\n', at - 2) + 1
  return at
}

const lastBytes = (text: string, count: number): string => text && new TextDecoder().decode(new TextEncoder().encode(text).subarray(-count))

/** The last 80 lines and 2 KiB of a log, without its line prefixes. */
const logTail = (log: string): string => lastBytes(log.slice(startOfTail(log, 80)).replace(/(^|\n)\S+ stdout F /g, '$1'), 2048)

/** It takes no time, even if the command sleeps. */
function execResult({ id, state }: Run, command: readonly string[], timeoutMs: number): ExecResult {
  if (state.type !== 'running') throw new CodedError('NotFound', `container "${id}" is not running`)
  const { code, runMs = 0, written } = planExec(command)
  const stdout = new TextEncoder().encode(written.get(standardOutput))
  return { code, stdout, stderr: new Uint8Array(0), timedOut: timeoutMs > 0 && runMs > timeoutMs }
}

/** Only well-known official images are certain to run as root. The user of any other image is unknown, which satisfies runAsNonRoot. */
function runsAsRoot(image: string): boolean {
  return qualifiedImage(image).startsWith('docker.io/library/') && findImage(image) !== undefined
}

/** Returns a session that prints nothing and ends at once. */
function silentSession({ state }: Run): Session {
  if (state.type !== 'running') throw new CodedError('NotFound', 'the container is not running')
  return {
    output: (async function* () {
      yield { type: 'exit', code: 0 } as const
    })(),
    write: async () => {},
    end() {},
    resize() {},
    detach() {},
    close() {},
  }
}

function describe({ id, sandbox, config, imageId, createdAt, state }: Run): Container {
  return {
    id,
    sandboxId: sandbox.id,
    podUid: sandbox.config.uid,
    name: config.name,
    attempt: config.attempt,
    image: config.image,
    imageId,
    createdAt,
    logPath: config.logPath,
    labels: config.labels,
    state,
  }
}
