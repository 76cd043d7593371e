/** A node's containers in a CRI runtime. Their last known states are kept, so that only changes cost a status request. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { CodedError, codeOf } from '../../../../../base/errors.js'
import type { ContainerMeasurement } from '../../measurements.js'
import type { Received } from '../../message-table.js'
import type { Container, ContainerConfig, ContainerState, ContainerStats, Sandbox } from '../../runtime.js'
import { requestTimeoutMs } from '../grpc.js'
import { measureContainer } from '../measure-container.js'
import { groupOf } from '../measure-group.js'
import { removeWithMounts, unmountBelow } from '../mount-points.js'
import { type CriConnection, failure, ignoreNotFound } from './connection.js'
import { prepareMounts, readTerminationMessage, rotateLog } from './container-files.js'
import { findImage } from './images.js'
import type { CriInfo } from './info.js'
import { containerStates, type containerStatus } from './messages.js'
import { containerRequest, recordAnnotation, requireSupported, sandboxRequest } from './requests.js'

/** Stored in the container's annotation. */
interface ContainerRecord extends Pick<Container, 'sandboxId' | 'podUid' | 'name' | 'attempt' | 'image' | 'imageId' | 'logPath'> {
  readonly directory: string
  readonly hasSubPaths: boolean
  readonly fallbackToLogs: boolean
  readonly logLimits?: ContainerConfig['logLimits']
}

type Entry = Container & ContainerRecord

const millisecondsOf = (nanoseconds: number): number => Math.floor(nanoseconds / 1e6)

export class CriContainers {
  readonly #cri: CriConnection
  readonly #changed: (container: Container) => void
  readonly #entries = new Map<string, Entry>()

  constructor(cri: CriConnection, changed: (container: Container) => void) {
    this.#cri = cri
    this.#changed = changed
  }

  /** Reports the containers that have changed since they were last seen. */
  async list(): Promise<Container[]> {
    const missing = new Set(this.#entries.keys())
    const { items } = await this.#cri.call('ListContainers', { filter: { labels: this.#cri.labels } })
    for (const { id } of items) missing.delete(id)
    for (const id of missing) this.#forget(id)
    const found = items.map(async ({ id, state }) => {
      const known = this.#entries.get(id)
      // The runtime has lost track of it. Only a stop makes its state certain.
      if (state === containerStates.unknown) await this.#cri.call('StopContainer', { id }).catch(() => {})
      return known && containerStates[known.state.type] >= state ? known : this.refresh(id)
    })
    return (await Promise.all(found)).filter((container) => container !== undefined)
  }

  isRunning(id: string): boolean {
    return this.#entries.get(id)?.state.type === 'running'
  }

  runsIn(sandbox: string): boolean {
    return [...this.#entries.values()].some(({ sandboxId, state }) => sandboxId === sandbox && state.type === 'running')
  }

  /** Reads one container's state and reports a change. Undefined if it does not exist. */
  async refresh(id: string): Promise<Entry | undefined> {
    const status = (await this.#cri.call('ContainerStatus', { id }).catch(ignoreNotFound))?.status
    const annotation = status?.annotations[recordAnnotation]
    if (!status || !annotation) {
      this.#forget(id)
      return undefined
    }
    const record: ContainerRecord = JSON.parse(annotation)
    const state = await stateOf(status, record)
    const known = this.#entries.get(id)
    // Responses can overtake each other, but states only advance.
    if (known && containerStates[known.state.type] >= containerStates[state.type]) return known
    const user = status.user?.linux
    const entry = { ...record, id, state, labels: status.labels, createdAt: millisecondsOf(status.createdAt), ...(user ? { user } : {}) }
    this.#entries.set(id, entry)
    if (state.type !== 'created') this.#changed(entry)
    return entry
  }

  async create(sandbox: Pick<Sandbox, 'id' | 'config'>, given: ContainerConfig, info: CriInfo): Promise<string> {
    requireSupported(given, info)
    const record = recordOf(sandbox, given, this.#cri.directory)
    const image = await findImage(this.#cri, record.imageId)
    if (!image) throw new CodedError('CreateContainer', `image "${given.image}" is not present`)
    try {
      const mounts = await prepareMounts(record.directory, given, sandbox.config)
      const config = containerRequest({ ...given, mounts, labels: { ...given.labels, ...this.#cri.labels } }, sandbox.config, image)
      const { id } = await this.#cri.call('CreateContainer', {
        sandboxId: sandbox.id,
        sandboxConfig: sandboxRequest(sandbox.config, info),
        config: { ...config, annotations: { ...given.annotations, [recordAnnotation]: JSON.stringify(record) } },
      })
      return id
    } catch (error) {
      await removeWithMounts(record.directory)
      // A request whose response was lost has left a container, which would hold this name for ever.
      for (const { id, podUid, name, attempt } of await this.list())
        if (podUid === record.podUid && name === record.name && attempt === record.attempt) await this.remove(id)
      throw codeOf(error) === 'CreateContainerConfig' ? error : failure('CreateContainer', error)
    }
  }

  async start(id: string): Promise<void> {
    const error = await this.#cri.call('StartContainer', { id }).then(
      () => undefined,
      (cause: unknown) => cause,
    )
    const entry = await this.#cri.persist(() => this.refresh(id))
    if (!entry) throw new CodedError('NotFound', `container "${id}" does not exist`)
    const { state } = entry
    const wasInterrupted = codeOf(error) === 'RuntimeDown'
    if (wasInterrupted && state.type === 'created') return this.start(id)
    if (entry.hasSubPaths) await unmountBelow(entry.directory)
    if (state.type === 'exited' && state.reason === 'StartError') throw new CodedError('StartContainer', state.message)
    if (error && !wasInterrupted) throw failure('StartContainer', error)
  }

  async stop(id: string, graceMs: number): Promise<void> {
    let deadline: number | undefined
    const attempt = async () => {
      // The grace period starts once the runtime can deliver the signal.
      if ((await this.refresh(id))?.state.type !== 'running') return
      deadline ??= performance.now() + graceMs
      const leftMs = Math.min(Math.max(0, deadline - performance.now()), 2 ** 30)
      await this.#cri.call('StopContainer', { id, timeout: Math.ceil(leftMs / 1000) }, leftMs + requestTimeoutMs).catch(ignoreNotFound)
      // containerd also reports success when the task is gone and the exit is not recorded yet.
      if ((await this.refresh(id))?.state.type === 'running') throw new Error(`container "${id}" is still running after it was stopped`)
    }
    await this.#cri.persist(() => this.#cri.retryWhileExiting(attempt))
  }

  async remove(id: string): Promise<void> {
    const entry = await this.refresh(id)
    if (!entry) return
    await this.#cri.retryWhileExiting(() => this.#cri.call('RemoveContainer', { id })).catch(ignoreNotFound)
    this.#forget(id)
    await removeWithMounts(entry.directory)
  }

  /** containerd and CRI-O name a container's process in its verbose status. */
  async measure(): Promise<ContainerMeasurement[]> {
    const running = [...this.#entries.values()].filter(({ state }) => state.type === 'running')
    const measure = async ({ id }: Entry) => {
      const { info } = await this.#cri.call('ContainerStatus', { id, verbose: true })
      const { pid } = JSON.parse(info['info'] ?? '{}') as { pid?: number }
      const group = pid ? await groupOf(pid) : []
      return pid && group.length > 0 ? [await measureContainer({ id, pid, group, directory: this.#cri.directory })] : []
    }
    return (await Promise.all(running.map((entry) => measure(entry).catch(() => [])))).flat()
  }

  async stats(): Promise<ContainerStats[]> {
    const { items } = await this.#cri.call('ListContainerStats', { filter: { labels: this.#cri.labels } })
    return items.flatMap(({ attributes, cpu, memory }) => {
      const entry = this.#entries.get(attributes?.id ?? '')
      if (entry?.state.type !== 'running') return []
      const { id, podUid, name } = entry
      return {
        id,
        podUid,
        name,
        cpuNanoseconds: cpu?.usageCoreNanoseconds?.value ?? 0,
        memoryBytes: memory?.workingSetBytes?.value ?? 0,
        usageBytes: memory?.usageBytes?.value,
        rssBytes: memory?.rssBytes?.value,
      }
    })
  }

  async rotateLogs(): Promise<void> {
    for (const { id, logPath, logLimits, state } of this.#entries.values())
      if (state.type === 'running') await rotateLog(logPath, () => this.#cri.call('ReopenContainerLog', { id }), logLimits)
  }

  /** A running container that someone removed, with crictl for example, counts as killed. */
  #forget(id: string): void {
    const entry = this.#entries.get(id)
    this.#entries.delete(id)
    if (entry?.state.type !== 'running') return
    const cause = { code: 137, reason: 'ContainerStatusUnknown', message: 'The container was removed from the container runtime' }
    this.#changed({ ...entry, state: { ...entry.state, type: 'exited', finishedAt: Date.now(), ...cause } })
  }
}

function recordOf(sandbox: Pick<Sandbox, 'id' | 'config'>, config: ContainerConfig, parent: string): ContainerRecord {
  const { name, attempt, image, imageId = image, logPath, logLimits } = config
  return {
    ...{ name, attempt, image, imageId, logPath, logLimits },
    sandboxId: sandbox.id,
    podUid: sandbox.config.uid,
    directory: join(parent, sandbox.config.uid, sandbox.id, randomUUID()),
    hasSubPaths: config.mounts.some(({ subPath }) => subPath),
    fallbackToLogs: config.terminationMessagePolicy === 'FallbackToLogsOnError',
  }
}

async function stateOf(status: Received<typeof containerStatus>, record: ContainerRecord): Promise<ContainerState> {
  if (status.state === containerStates.created) return { type: 'created' }
  const startedAt = millisecondsOf(status.startedAt)
  if (status.state !== containerStates.exited) return { type: 'running', startedAt }
  const { exitCode: code, reason } = status
  const written = await readTerminationMessage(record.directory, record.fallbackToLogs && code !== 0 ? record.logPath : undefined)
  const message = [status.message, written].filter(Boolean).join(': ')
  return { type: 'exited', startedAt, finishedAt: millisecondsOf(status.finishedAt), code, reason, message }
}
