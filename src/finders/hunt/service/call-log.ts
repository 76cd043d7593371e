/** Records the operator's calls to its outside service in one run, and passes each through the hooks of the run's faults. */
import { joinBytes } from '../../../base/bytes.js'
import { digestOf } from '../../../base/digest.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { Call, Recording } from '../recording.js'
import { idsIn, isRpcError, ownIdsOf } from './body.js'
import { classifyCall } from './classify.js'
import { credentialsInBody, credentialsInHeaders, credentialsInParameters } from './credentials.js'
import { type HttpRequest, type HttpResponse, type OutsideService, searchedBytesMax, textOf, whole } from './http.js'

/** A call that is under way. */
export interface OpenCall {
  readonly call: Call
  readonly request: HttpRequest
  /** Equal for requests that ask for the same thing. */
  readonly key: string
  /** Aborts if the operator closes the connection. */
  readonly closed: AbortSignal
  /** For a read: the id of the resource that the last write created, if the request mentions that id. */
  readonly newId: string | undefined
}

export interface CallHooks {
  /** Returns a response to send instead of the service's. Rejecting drops the request. */
  beforeCall?(open: OpenCall): Promise<HttpResponse | undefined>
  /** The service has responded to a write. Rejecting drops the response. */
  afterCall?(open: OpenCall): Promise<void>
}

export interface CallRun extends Pick<Recording, 'changes' | 'writes'> {
  readonly calls: Call[]
  readonly signal: AbortSignal
  record(kind: 'request', message: string, request: { readonly subject: string; readonly status: number }): void
}

/** Once a run has recorded this many calls, it stops recording repeated calls. No fault is injected at a repeated call anyway. */
export const repeatsMax = 5_000
const refusalLengthMax = 2_000

export class CallLog {
  /**
   * Counts the writes whose label is new in the workload's current change. Repeated writes do not count, because they can be heartbeats.
   */
  progress = 0
  readonly #run: CallRun
  readonly #service: OutsideService
  readonly #secrets: SecretValues
  /** For each write of the current change, by its key: how many service reads and Kubernetes API writes the run had made before it. */
  readonly #written = new Map<string, number>()
  /** The labels of the reads since the last new write of the current change. */
  readonly #readLabels = new Set<string>()
  /** By key, a digest of the last response to each read. */
  readonly #responses = new Map<string, string>()
  /** Every possible id that has appeared in a request or response of this run. */
  readonly #knownIds = new Set<string>()
  /** The labels of the writes in the current change. */
  readonly #workLabels = new Set<string>()
  /** The last successful write of the current change, with the ids that first appeared in its response. */
  #lastWrite: { readonly call: Call; readonly newIds: readonly string[] } | undefined
  #change = 0
  #reads = 0

  constructor(run: CallRun, service: OutsideService, secrets: SecretValues) {
    this.#run = run
    this.#service = service
    this.#secrets = secrets
  }

  async serve(hooks: CallHooks, request: HttpRequest, closed: AbortSignal): Promise<HttpResponse> {
    const { open, subject } = this.#begin(request, closed)
    const { call } = open
    const { signal } = this.#run
    const replaced = await hooks.beforeCall?.(open)
    // A write reaches the service even if its sender has been killed meanwhile.
    const response = replaced ?? (await this.#service.forward(request, call.isWrite ? signal : AbortSignal.any([signal, closed])))
    const { status, headers } = response
    call.status = status
    if (call.isWrite || replaced || status >= 400) this.#run.record('request', `${subject}: ${status}`, { subject, status })
    if (replaced) return replaced
    this.#learn(credentialsInHeaders(headers))
    const body = observed(response, (text) => {
      if (call.isWrite) this.#afterWrite(call, response, text)
      else this.#afterRead(open, text)
      if (status >= 300 || isRpcError(text)) call.refusal = text.slice(0, refusalLengthMax)
    })
    try {
      if (call.isWrite) await hooks.afterCall?.(open)
    } catch (error) {
      // Read the dropped response anyway, to learn its credentials. The check command may print them, and they must be masked.
      whole({ ...response, body }).catch(() => {})
      throw error
    }
    return { ...response, body }
  }

  #begin(request: HttpRequest, closed: AbortSignal): { open: OpenCall; subject: string } {
    const { calls, changes, writes } = this.#run
    if (this.#change !== changes.length) this.#enterChange(changes.length)
    const { label, isWrite, object } = classifyCall(request)
    const text = `${request.target} ${textOf(request.body)}`
    const key = digestOf([request.method, label, text, request.body.length])
    const call: Call = { change: this.#change, label, isWrite, isRepeat: this.#isRepeat(label, isWrite, key), writesBefore: writes.length }
    if (!call.isRepeat || calls.length < repeatsMax) calls.push(call)
    if (isWrite && this.#workLabels.size < this.#workLabels.add(label).size) this.progress++
    this.#learn([...credentialsInHeaders(request.headers), ...credentialsInParameters(request)])
    this.#scan(text)
    const newId = isWrite ? undefined : idsIn(text).find((id) => this.#lastWrite?.newIds.includes(id))
    return { open: { call, request, key, closed, newId }, subject: `service ${label} ${object}`.trim() }
  }

  #enterChange(change: number): void {
    this.#change = change
    this.#lastWrite = undefined
    for (const collection of [this.#written, this.#readLabels, this.#workLabels]) collection.clear()
  }

  /**
   * Whether a call repeats an earlier call of the current change.
   * - A read is a repeat if a read with the same label was made since the last new write.
   * - A write is a repeat if an equal write was made, and a service read or Kubernetes API write has happened since. Two equal writes in a
   *   row are not repeats, because they may create two resources.
   */
  #isRepeat(label: string, isWrite: boolean, key: string): boolean {
    if (!isWrite) {
      this.#reads++
      return this.#readLabels.size === this.#readLabels.add(label).size
    }
    const others = this.#reads + this.#run.writes.length
    if ((this.#written.get(key) ?? others) < others) return true
    this.#written.set(key, others)
    this.#readLabels.clear()
    return false
  }

  #afterWrite(call: Call, { status, headers }: HttpResponse, text: string): void {
    const location = String(headers['location'] ?? '')
    const newIds = ownIdsOf(call.label, location, text).filter((id) => !this.#knownIds.has(id))
    if (status < 400) this.#lastWrite = { call, newIds }
    this.#scan(`${location} ${text}`)
  }

  /** Notes whether the read showed the effect of the last write. */
  #afterRead({ call, key, newId }: OpenCall, text: string): void {
    const digest = digestOf([call.status, text])
    if (this.#lastWrite && (newId !== undefined || (this.#responses.get(key) ?? digest) !== digest)) this.#lastWrite.call.isReadBack = true
    if (this.#responses.size < repeatsMax) this.#responses.set(key, digest)
    this.#scan(text)
  }

  /** Learns the credentials and ids in a text. */
  #scan(text: string): void {
    this.#learn(credentialsInBody(text))
    for (const id of idsIn(text)) this.#knownIds.add(id)
  }

  #learn(credentials: readonly string[]): void {
    for (const value of credentials) this.#secrets.add({ secret: '', key: 'password', value, isBase64: false })
  }
}

/** Passes a response's body through. When the body ends, it calls `onEnd` with the text of the first `searchedBytesMax` bytes. */
async function* observed({ body }: HttpResponse, onEnd: (text: string) => void): AsyncGenerator<Uint8Array> {
  const kept: Uint8Array[] = []
  let size = 0
  for await (const chunk of body) {
    if (size < searchedBytesMax) kept.push(chunk)
    size += chunk.length
    yield chunk
  }
  onEnd(textOf(joinBytes(kept)))
}
