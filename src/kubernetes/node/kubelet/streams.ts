/** The kubelet's streaming endpoints, as declared in protocol.ts: logs, exec, attach and dial. */

import { CodedError } from '../../../base/errors.js'
import type { Instance } from '../../../kernel/behaviour.js'
import type { Stream } from '../../../kernel/stream.js'
import { parseTime } from '../../api/meta/time.js'
import type { ExecParams, LogsParams, PodName, StreamTarget } from '../../kubelet-api/protocol.js'
import { createLogFormatter } from './logs.js'
import type { KubeletParts } from './parts.js'
import { logPath } from './pod-actions.js'
import type { ContainerRecord } from './pod-state.js'
import { badRequest, type PodWorker } from './pod-worker.js'
import type { KubeletProtocol } from './protocol.js'
import { serveConnection, serveSession } from './stream-relay.js'

export interface StreamParts extends KubeletParts {
  find(namespace: string, name: string, uid?: string): PodWorker | undefined
}

export function kubeletStreams(parts: StreamParts): NonNullable<Instance<KubeletProtocol>['streams']> {
  return {
    logs: (params, stream) => serveLogs(parts, params, stream),
    exec: async (params, stream) => {
      const { record } = running(parts, params)
      const { command, stdin, tty, killOnClose } = params
      const options = { command, stdin, tty, ...(killOnClose ? { killOnClose } : {}) }
      await serveSession(parts.context, await parts.runtime.exec(record.id ?? '', options), params, stream)
    },
    attach: async (params, stream) => {
      const { record } = running(parts, params)
      const { stdin, tty } = params
      // An attach session ends with code 0 when the container exits. Clients read the real exit code from the pod.
      await serveSession(parts.context, await parts.runtime.attach(record.id ?? '', { stdin, tty }), params, stream, 0)
    },
    dial: async ({ port, tls = false, localhost = false, ...name }, stream) => {
      await serveConnection(parts.context, await parts.runtime.dial(readySandbox(parts, name), port, { tls, localhost }), stream)
    },
  }
}

export type StreamingUrl = (target: StreamTarget) => Promise<string>

/** Undefined if the runtime has no streaming server. */
export function streamingUrlOf(parts: StreamParts): StreamingUrl | undefined {
  const urlOf = parts.runtime.streamingUrl?.bind(parts.runtime)
  if (!urlOf) return undefined
  return async (target) => {
    if (target.type === 'portForward') return urlOf({ type: target.type, id: readySandbox(parts, target), ports: target.ports })
    const { type, command, stdin, stdout, stderr, tty } = target
    return urlOf({ type, id: running(parts, target).record.id ?? '', command, stdin, stdout, stderr, tty })
  }
}

function readySandbox(parts: StreamParts, name: PodName): string {
  const { state } = podOf(parts, name)
  if (state.sandbox !== 'ready' || !state.sandboxId) throw badRequest(`pod "${name.pod}" is not running`)
  return state.sandboxId
}

function podOf(parts: StreamParts, { namespace, pod: name, uid }: PodName): PodWorker {
  const worker = parts.find(namespace, name, uid)
  if (!worker) throw new CodedError('NotFound', `pod "${name}" not found`)
  return worker
}

function recordOf(worker: PodWorker, container: string): ContainerRecord {
  const record = worker.state.containers.find(({ name }) => name === container)
  if (!record) throw badRequest(`container ${container} is not valid for pod ${worker.state.pod.metadata.name}`)
  return record
}

function running(parts: StreamParts, { container, ...name }: ExecParams): { record: ContainerRecord } {
  const record = recordOf(podOf(parts, name), container)
  if (record.phase !== 'running' && record.phase !== 'stopping') throw new CodedError('NotFound', `container not found ("${container}")`)
  return { record }
}

async function serveLogs(parts: StreamParts, params: LogsParams, stream: Stream<never, { readonly bytes: Uint8Array }>): Promise<void> {
  const { path, finished } = retainedLog(parts, params) ?? liveLog(parts, params)
  const since = params.sinceTime
    ? parseTime(params.sinceTime)
    : params.sinceSeconds === undefined
      ? undefined
      : (parts.runtime.now?.() ?? parts.context.clock.now()) - params.sinceSeconds * 1000
  const formatter = createLogFormatter({ timestamps: params.timestamps ?? false, since, limitBytes: params.limitBytes })
  const ended = new AbortController()
  void stream.closed.then(() => ended.abort())
  const chunks = parts.runtime.readLog(path, {
    follow: params.follow ?? false,
    ...(params.tailLines === undefined ? {} : { tailLines: params.tailLines }),
    since,
    finished,
    signal: ended.signal,
  })
  for await (const chunk of chunks) {
    const { bytes, done } = formatter.feed(chunk)
    if (bytes.length) await stream.send({ bytes })
    if (done) break
  }
  stream.end()
}

interface LogFile {
  readonly path: string
  finished(): boolean
}

function liveLog(parts: StreamParts, params: LogsParams): LogFile {
  const worker = podOf(parts, params)
  const record = recordOf(worker, params.container)
  const attempt = logAttempt(record, params, worker.state.initialized)
  const current = attempt === record.restartCount
  return {
    path: logPath(parts, worker.state, record.name, attempt),
    finished: () => !current || record.restartCount !== attempt || record.phase === 'exited' || record.phase === 'waiting',
  }
}

function retainedLog({ retainedLogs }: StreamParts, { namespace, pod, uid = '', container, previous }: LogsParams): LogFile | undefined {
  const entry = retainedLogs?.get(uid)
  if (entry?.pod.namespace !== namespace || entry.pod.name !== pod) return undefined
  const run = (entry.pod.containers.find(({ name }) => name === container)?.run ?? -1) - (previous ? 1 : 0)
  if (run < 0) throw badRequest(`${previous ? 'previous ' : ''}terminated container "${container}" in pod "${pod}" not found`)
  return { path: `${entry.directory}/${container}/${run}.log`, finished: () => true }
}

/** Returns the number of the run whose log is requested (kubelet_pods.go validateContainerLogStatus). */
function logAttempt(record: ContainerRecord, { pod, container, previous }: LogsParams, initialized: boolean): number {
  const hasRun = record.phase === 'running' || record.phase === 'stopping' || record.phase === 'exited'
  if (previous) {
    if (!record.last) throw badRequest(`previous terminated container "${container}" in pod "${pod}" not found`)
    return Math.max(0, record.restartCount - 1)
  }
  if (hasRun) return record.restartCount
  if (record.last) return Math.max(0, record.restartCount - 1)
  const reason = record.waiting?.reason ?? (initialized ? 'ContainerCreating' : 'PodInitializing')
  if (reason === 'ErrImagePull' || reason === 'ImagePullBackOff')
    throw badRequest(`container "${container}" in pod "${pod}" is waiting to start: trying and failing to pull image`)
  throw badRequest(`container "${container}" in pod "${pod}" is waiting to start: ${reason}`)
}
