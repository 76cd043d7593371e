/** Adds an HTTPS client's request, its response and its watch events to a running recording. Headers and bodies are never passed on. */

import type { OutsideMessage, OutsideTracer } from '../../../kernel/tracer.js'
import { ApiError } from '../../api/meta/status.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { type Batch, ObservedFeed } from './observed-feed.js'
import type { HandlerResult, User } from './request.js'
import type { RequestInfo } from './router.js'

const printable = (text: string, charsMax: number): string => text.slice(0, charsMax).replace(/[^\p{L}\p{N} .:@_-]/gu, '')

/** Such as `kubectl (admin)`. */
export function clientNameOf({ headers }: HttpRequest, user: User | undefined): string {
  const program = printable(headers['user-agent']?.split(/[/ ]/)[0] ?? '', 40) || 'client'
  return `${program} (${user ? printable(user.name, 100) : 'unauthenticated'})`
}

export class ClientTrace {
  readonly #tracer: OutsideTracer
  readonly #incoming: HttpRequest
  #user: User | undefined
  #client: string | undefined
  #isWatch = false
  #isRequestRecorded = false
  /** The name that the response gives to the object. The path of a create has none. */
  #name: string | undefined

  constructor(tracer: OutsideTracer, incoming: HttpRequest) {
    this.#tracer = tracer
    this.#incoming = incoming
  }

  /** Call it once the user is known, and before anything is done for the request. */
  received(user: User | undefined, info?: RequestInfo): void {
    this.#user = user
    this.#isWatch = info?.verb === 'watch'
    if (!this.#tracer.isRecording()) return
    this.#isRequestRecorded = true
    const request = { id: 0, method: 'request', params: { method: this.#incoming.method, path: this.#incoming.url } }
    this.#record(
      'received',
      this.#isWatch ? { ...request, type: 'open', method: 'open', credit: 0 } : { ...request, type: 'call', timeoutMs: 0 },
    )
  }

  /** Returns the result to send. A watch is followed even if no recording runs, because one may start later. */
  handled(result: HandlerResult): HandlerResult {
    if (result.type === 'object' && this.#isRequestRecorded && this.#incoming.method === 'POST')
      this.#name = result.served.object.metadata?.name
    if (result.type !== 'watch') return result
    const onBatch = (batch: Batch): void => {
      if (!this.#tracer.isRecording()) return
      const changes = batch.map(({ type, served }) => {
        const { namespace, name } = served.object.metadata
        return { type, object: name ? [result.kind.plural, namespace, name].filter(Boolean).join('/') : undefined }
      })
      this.#record('sent', { type: 'item', id: 0, side: 'acceptor', item: { changes } })
    }
    const onClose = () => this.#record('sent', { type: 'close', id: 0, side: 'acceptor' })
    return { ...result, events: new ObservedFeed(result.events, onBatch, onClose) }
  }

  failed(error: unknown): void {
    if (!this.#user) this.received(undefined)
    // Other errors may name another object, such as a missing namespace.
    const isAboutObject = error instanceof ApiError && (error.status.code === 409 || error.status.code === 422)
    if (isAboutObject && this.#incoming.method === 'POST') this.#name = error.status.details?.name
  }

  responded(response: HttpResponse): void {
    if (!this.#isRequestRecorded) return
    const head = { status: 'status' in response ? response.status : 101, headers: {}, name: this.#name }
    if (response.type === 'cut') this.#record('sent', { type: 'failure', id: 0, error: { code: 'Cut', message: 'The connection broke' } })
    else if (this.#isWatch) this.#record('sent', { type: 'item', id: 0, side: 'acceptor', item: { head } })
    else this.#record('sent', { type: 'result', id: 0, result: head })
  }

  #record(direction: 'sent' | 'received', message: OutsideMessage): void {
    if (!this.#tracer.isRecording()) return
    this.#client ??= clientNameOf(this.#incoming, this.#user)
    this.#tracer.record(direction, this.#client, message, this)
  }
}
