/** Logs, exec and port-forward. The last two are actor streams to a local kubelet, and WebSockets otherwise. */

import { CodedError } from '../../../base/errors.js'
import type { LabelSelector } from '../../../kubernetes/api/meta/object.js'
import type { Pod, Service } from '../../../kubernetes/api/types/core-v1.js'
import { pathOf, pods } from '../../../kubernetes/client/resources.js'
import { apiErrorOf } from '../../../kubernetes/client/status-error.js'
import type { KubeletProtocol } from '../../../kubernetes/node/kubelet/protocol.js'
import type { Connection } from './connection.js'
import { forwardPort } from './drivers/port-forward.js'
import type { AnyRef, Unstructured } from './kinds.js'
import { listAll } from './list-watch.js'
import type { NamespaceOptions } from './options.js'
import type { PortForward } from './port-forward.js'

export interface ContainerOptions extends NamespaceOptions {
  /** Default: the pod's default container, or its first. */
  readonly container?: string
}

export interface LogOptions extends ContainerOptions {
  /** The log of the container's previous run. */
  readonly previous?: boolean
  /** Returns only this many lines from the end. */
  readonly tailLines?: number
  /** Starts each line with its time, in RFC 3339. */
  readonly timestamps?: boolean
  /** Returns only the lines that are at most this old. */
  readonly sinceSeconds?: number
  /** Cuts the log off after this many bytes. */
  readonly limitBytes?: number
}

export interface ExecOptions extends ContainerOptions {
  /** The command's standard input. */
  readonly stdin?: string | Uint8Array
}

export interface ExecResult {
  /** The command's standard output. */
  readonly stdout: string
  /** The command's standard error. */
  readonly stderr: string
  /** The command's exit code. */
  readonly exitCode: number
}

const outputMiBMax = 64
const stdinChunkBytes = 64 * 1024

class Output {
  readonly #chunks: Uint8Array[] = []
  #bytes = 0

  add(chunk: Uint8Array): void {
    this.#bytes += chunk.length
    if (this.#bytes > outputMiBMax * 2 ** 20) throw new CodedError('OutputTooLarge', `the output exceeds ${outputMiBMax} MiB`)
    this.#chunks.push(chunk)
  }

  text(): string {
    return Buffer.concat(this.#chunks).toString()
  }
}

/** A bare name is a pod's. */
export const podRef = (ref: AnyRef): AnyRef => (typeof ref === 'string' && !ref.includes('/') ? `pod/${ref}` : ref)

/** The object itself if it is a pod, otherwise the healthiest pod that it selects. */
export async function podOf(connection: Connection, object: Unstructured, signal: AbortSignal): Promise<Pod> {
  if (object.kind === 'Pod') return object as Pod
  const selector = object.spec?.selector ?? {}
  const labelSelector = selectorText(object.apiVersion === 'v1' ? { matchLabels: selector } : selector)
  if (labelSelector === '') throw new CodedError('InvalidOption', 'it is not a pod and has no pod selector')
  const { items } = await listAll(connection, pods, { namespace: object.metadata.namespace ?? '', labelSelector, signal })
  const rank = ({ metadata, status }: Pod) =>
    metadata.deletionTimestamp ? -1 : (status?.conditions ?? []).filter((one) => one.status === 'True').length
  const [pod] = items.sort((a, b) => rank(b) - rank(a))
  if (!pod) throw new CodedError('NotFound', `no pod matches ${labelSelector}`)
  return pod
}

function selectorText({ matchLabels = {}, matchExpressions = [] }: LabelSelector): string {
  const expressions = matchExpressions.map(({ key, operator, values }) =>
    values?.length ? `${key} ${operator.toLowerCase()} (${values.join(',')})` : `${operator === 'Exists' ? '' : '!'}${key}`,
  )
  return [...Object.entries(matchLabels).map((pair) => pair.join('=')), ...expressions].join(',')
}

export const defaultContainer = ({ metadata, spec }: Pod): string =>
  metadata.annotations?.['kubectl.kubernetes.io/default-container'] ?? spec?.containers[0]?.name ?? ''

/** Undefined unless the pod's kubelet runs in this process. */
function kubeletOf({ context }: Connection, { metadata, spec, status }: Pod) {
  if (!spec?.nodeName) throw new CodedError('BadRequest', `pod ${metadata.name} is ${status?.phase} and has no node`)
  const name = `kubelet-${spec.nodeName}`
  return context.running().some((actor) => actor.name === name) ? context.actor<KubeletProtocol>(name) : undefined
}

export async function readLog({ transport }: Connection, pod: Pod, options: LogOptions, signal: AbortSignal): Promise<string> {
  const query = new URLSearchParams({ container: options.container ?? defaultContainer(pod) })
  for (const name of ['previous', 'tailLines', 'timestamps', 'sinceSeconds', 'limitBytes'] as const)
    if (options[name] !== undefined) query.set(name, String(options[name]))
  const path = `${pathOf(pods, pod.metadata.namespace, pod.metadata.name, 'log')}?${query}`
  const { status, chunks } = await transport.open({ method: 'GET', path }, { signal })
  const output = new Output()
  for await (const chunk of chunks) output.add(chunk)
  if (status !== 200) throw apiErrorOf(JSON.parse(output.text()))
  return output.text()
}

export async function exec(
  connection: Connection,
  pod: Pod,
  command: readonly string[],
  options: ExecOptions,
  signal: AbortSignal,
): Promise<ExecResult> {
  if (!Array.isArray(command) || command.length === 0 || command.some((word) => typeof word !== 'string'))
    throw new CodedError('InvalidOption', "the command must be an array of strings, such as ['ls', '-l']")
  const { namespace = '', name } = pod.metadata
  const { container = defaultContainer(pod), stdin } = options
  const input = stdin === undefined ? undefined : Buffer.from(stdin)
  const params = { namespace, pod: name, container, command, stdin: input !== undefined, stdout: true, stderr: true, tty: false }
  const kubelet = kubeletOf(connection, pod)
  if (!kubelet && connection.server === undefined)
    throw new CodedError('ActorNotRunning', `the kubelet of ${pod.spec?.nodeName} is not running`)
  const stream =
    kubelet?.stream('exec', params, { signal }) ??
    (await (await import('./drivers/remote-streams.js')).remoteExec(connection, params, signal))
  const feed = async (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length; at += stdinChunkBytes)
      await stream.send({ type: 'stdin', bytes: bytes.subarray(at, at + stdinChunkBytes) })
    await stream.send({ type: 'stdin-end' })
  }
  // A command may exit without reading its input.
  if (input) feed(input).catch(() => {})
  const output = { stdout: new Output(), stderr: new Output() }
  try {
    for await (const item of stream) {
      if (item.type !== 'exit') output[item.type].add(item.bytes)
      else if (item.message) throw new CodedError('ExecFailed', item.message)
      else return { stdout: output.stdout.text(), stderr: output.stderr.text(), exitCode: item.code }
    }
    throw new CodedError('ExecFailed', 'the stream ended without an exit code')
  } finally {
    stream.close()
  }
}

/** `port` is a Service port if `object` is a Service, otherwise a container port. */
export async function portForward(
  connection: Connection,
  object: Unstructured,
  port: number | string,
  localPort: number,
  signal: AbortSignal,
): Promise<PortForward> {
  const pod = await podOf(connection, object, signal)
  const { namespace = '', name } = pod.metadata
  if (pod.status?.phase !== 'Running') throw new CodedError('BadRequest', `pod ${name} is ${pod.status?.phase}, not Running`)
  const target =
    object.kind === 'Service' ? (object as Service).spec?.ports?.find((one) => one.port === port || one.name === port)?.targetPort : port
  const declared = pod.spec?.containers.flatMap(({ ports = [] }) => ports)
  const number = Number(typeof target === 'string' ? declared?.find((one) => one.name === target)?.containerPort : target)
  if (!Number.isInteger(number) || number < 1 || number > 65_535)
    throw new CodedError('InvalidOption', `it has no port ${JSON.stringify(port)}`)
  const kubelet = kubeletOf(connection, pod)
  const to = { namespace, pod: name, port: number, localhost: true }
  if (kubelet) return forwardPort(localPort, (closed) => kubelet.stream('dial', to, { signal: closed }), connection.stopping)
  const { remoteDial } = await import('./drivers/remote-streams.js')
  return forwardPort(localPort, (closed) => remoteDial(connection, to, closed), connection.stopping)
}
