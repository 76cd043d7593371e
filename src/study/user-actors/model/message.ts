/** A message of the model checker. The receiver gets the same copy as on threads. */

import { decodeEnvelope, encodeEnvelope } from '../../../kernel/codec.js'
import { scenarioName } from '../definition.js'
import { canonical, isUnchanged } from '../values.js'
import { cached } from './cached.js'
import type { MessageView } from './protocol.js'

export interface Header extends Pick<MessageView, 'from' | 'to' | 'type' | 'method'> {
  /** The caller's number for a call and its reply, or the number of a monitor or a choose(). 0 for a cast. */
  readonly id: number
  /** The caller's incarnation, for a call and its reply. Otherwise 0. */
  readonly incarnation: number
}

/** What the messages of one method between two actors share. Equal names are one string, which is quick to compare and to look up. */
interface Route {
  readonly link: string
  readonly label: string
  readonly replyLabel: string
}

const routes = new Map<string, Map<string, { readonly link: string; readonly methods: Map<string, Route> }>>()

function routeOf({ type, from, to, method }: Header): Route {
  const sender = type === 'monitor' ? `${from}>` : from
  return routes.get(sender)?.get(to)?.methods.get(method) ?? addRoute(sender, to, method)
}

function addRoute(sender: string, to: string, method: string): Route {
  const links = cached(routes, sender, () => new Map())
  const { link, methods } = cached(links, to, () => ({ link: `${sender}>${to}`, methods: new Map() }))
  return cached(methods, method, () => {
    const label = `${link}:${String(method).replace(/[^\w-]/g, (one) => `%${one.charCodeAt(0).toString(16)}`)}`
    return { link, label, replyLabel: `${label}.reply` }
  })
}

const trace = { clock: [], slot: 0 }
/** A larger value is encoded, which enforces the limit on its size. */
const unencodedSizeMax = 100_000

export class Message implements Header {
  readonly type: Header['type']
  readonly from: string
  readonly to: string
  readonly method: string
  readonly id: number
  readonly incarnation: number
  /** Messages on one link arrive in order. */
  readonly link: string
  /** Its name in a schedule. */
  readonly label: string
  readonly #value: unknown
  /** Absent if encoding and decoding would give an equal value. */
  readonly #frame: Uint8Array | undefined
  #key: string | undefined

  /** `value` is the result of pack(), or a failure's error. Throws 'BadMessage' if it cannot be sent. */
  constructor(header: Header, value?: unknown) {
    const { type } = header
    const route = routeOf(header)
    this.type = type
    this.from = header.from
    this.to = header.to
    this.method = header.method
    this.id = header.id
    this.incarnation = header.incarnation
    this.link = route.link
    this.label = type === 'result' || type === 'failure' ? route.replyLabel : route.label
    if (type !== 'failure' && plainSize(value) <= unencodedSizeMax) this.#value = value
    else this.#frame = encodeEnvelope({ type: 'cast', method: '', params: value, trace })
  }

  /** Equal for equal messages. */
  get key(): string {
    return (this.#key ??= `${this.label} ${this.type} ${this.id} ${this.incarnation} ${canonical(this.payload)}`)
  }

  /** Whether the keys are equal, which seldom needs them. */
  equals(other: Message): boolean {
    if (this.label !== other.label || this.type !== other.type || this.id !== other.id || this.incarnation !== other.incarnation)
      return false
    return isUnchanged(this.payload, other.payload) || this.key === other.key
  }

  /** The packed value, which must not be changed. unpack() copies it. */
  get payload(): unknown {
    // Decoded byte arrays are views of the frame, and the receiver may change them.
    return this.#frame ? (decodeEnvelope(this.#frame.slice()) as { readonly params: unknown }).params : this.#value
  }
}

const surrogate = /[\ud800-\udfff]/

/** The number of characters and other values. It is infinite for what msgpack may change, and for bytes, which pack() does not copy. */
function plainSize(value: unknown): number {
  if (typeof value === 'string') return surrogate.test(value) ? Number.POSITIVE_INFINITY : value.length + 1
  if (typeof value !== 'object' || value === null) return Object.is(value, -0) ? Number.POSITIVE_INFINITY : 1
  if (ArrayBuffer.isView(value)) return Number.POSITIVE_INFINITY
  let size = 1
  if (Array.isArray(value)) for (const item of value) size += plainSize(item)
  else for (const key in value) size += plainSize(key) + plainSize(value[key as never])
  return size
}

/** An option of `system.choose()` is a message from the scenario to itself. Delivering one withdraws the others with its `id`. */
export const optionOf = (id: number, option: string): Message =>
  new Message({ type: 'cast', from: scenarioName, to: scenarioName, method: option.replaceAll(' ', '-'), id, incarnation: 0 }, option)

export const isOption = ({ from, to }: Header): boolean => from === scenarioName && to === scenarioName

/** The reply that a caller gets in place of the callee's. */
export function failureOf(call: Header, code: 'ActorDown' | 'ActorNotRunning'): Message {
  const message = `Cannot reach "${call.to}": ${code === 'ActorDown' ? 'it died' : 'it is not running'}`
  return new Message({ ...call, type: 'failure', from: call.to, to: call.from }, { code, message })
}
