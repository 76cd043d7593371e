/** An actor's sessions with other actors. It connects on the first message, accepts links, and drops the sessions of dead peers. */
import { CodedError, messageOf } from '../base/errors.js'
import { type Address, formatAddress } from './address.js'
import type { ActorRef, MonitorEvent, Traffic } from './context.js'
import type { DeadLetters } from './dead-letters.js'
import type { Directory } from './directory.js'
import { type FaultSet, recorderRole } from './faults.js'
import { createFaultyLink } from './faulty-link.js'
import type { Link } from './link.js'
import type { Platform } from './platform.js'
import type { Protocol } from './protocol.js'
import { Session, type SessionHost } from './session.js'

/** How long a dead peer's link is left open, so that the peer's last responses are still read. */
export const linkCloseGraceMs = 40

export interface PeersOptions {
  readonly self: Address
  readonly platform: Platform
  readonly directory: Directory
  readonly faults: FaultSet
  readonly deadLetters: DeadLetters
  /** Aborted when the actor begins to stop. */
  readonly signal: AbortSignal
}

export class Peers {
  /** All open sessions, including those that peers initiated. */
  readonly open = new Set<Session>()
  /** The session used to send to each peer, by name. A dead incarnation's session is replaced, never reused. */
  readonly #sessions = new Map<string, Session>()
  /** The traffic of the sessions that have ended, by peer. */
  readonly #pastTraffic = new Map<string, Traffic>()
  readonly #host: SessionHost
  readonly #options: PeersOptions
  readonly #directory: Directory
  #sessionCount = 0
  readonly #delaying = new Set<() => void>()
  #links = 0
  #stopped = false

  constructor(host: SessionHost, options: PeersOptions) {
    this.#host = host
    this.#options = options
    this.#directory = options.directory
  }

  ref<P extends Protocol>(name: string): ActorRef<P> {
    const notRunning = () => new CodedError('ActorNotRunning', `Cannot reach "${name}": it is not running`)
    return {
      name,
      call: (method, params, options = {}) => {
        const session = this.#sessionWith(name)
        return (session ? session.call(method, params, options) : Promise.reject(notRunning())) as never
      },
      cast: (method, params) => {
        const session = this.#sessionWith(name)
        if (session) session.cast(method, params)
        else
          this.#options.deadLetters.add({ reason: 'not-running', from: formatAddress(this.#options.self), to: name, type: 'cast', method })
      },
      stream: (method, params, options = {}) => {
        const session = this.#sessionWith(name) ?? this.#deadSession(name)
        return session.stream(method, params, options) as never
      },
    }
  }

  /** Returns the session with the running incarnation of `name`, connecting if needed. Undefined if that actor is not running. */
  #sessionWith(name: string): Session | undefined {
    if (this.#stopped) return undefined
    const address = this.#directory.lookup(name)
    if (!address) return undefined
    const open = this.#sessions.get(name)
    if (open?.open && open.isWith(address)) return open
    const session = new Session(this.#host, name, ++this.#sessionCount, address.incarnation)
    this.#sessions.set(name, session)
    this.open.add(session)
    this.#options.platform.connect(address).then(
      (link) => session.attach(this.#withFaults(link)),
      (error) => session.shut('ActorNotRunning', messageOf(error)),
    )
    return session
  }

  #deadSession(name: string): Session {
    const session = new Session(this.#host, name, ++this.#sessionCount)
    // Deferred, so that the caller receives its stream before the stream ends.
    this.#options.platform.defer(() => session.shut('ActorNotRunning', 'it is not running'))
    return session
  }

  accept(link: Link): void {
    if (this.#stopped) return link.close()
    // If both sides connected at once, both links stay open. A response returns on the link that carried its request.
    const session = new Session(this.#host, link.peer.name, ++this.#sessionCount)
    this.open.add(session)
    session.attach(this.#withFaults(link))
    const open = this.#sessions.get(link.peer.name)
    if (!open?.open) this.#sessions.set(link.peer.name, session)
  }

  closed(session: Session): void {
    this.open.delete(session)
    addTraffic(this.#pastTraffic, session)
    // A link closes only when one of its actors exits, so this reveals the peer's death before the host announces it.
    const peer = session.peerAddress
    if (peer && !this.#stopped) this.#directory.update({ type: 'down', address: peer, reason: 'its link closed' })
    if (this.#sessions.get(session.peerName) === session) this.#sessions.delete(session.peerName)
  }

  update(event: MonitorEvent): void {
    if (this.#stopped) return
    this.#directory.update(event)
    // An established link closes by itself after its last frame. The timer covers a session that is still connecting.
    if (event.type === 'down' && this.#sessions.has(event.address.name)) this.#host.after(linkCloseGraceMs, () => this.#drop(event.address))
  }

  #drop(address: Address): void {
    const session = this.#sessions.get(address.name)
    if (session?.open && session.isWith(address)) session.shut('ActorDown', 'it died')
  }

  traffic(): ReadonlyMap<string, Traffic> {
    const totals = new Map(this.#pastTraffic)
    for (const session of this.open) addTraffic(totals, session)
    return totals
  }

  /** The sessions on which this actor waits for a response. */
  awaited(): Session[] {
    return [...this.open].filter(({ pending }) => pending > 0)
  }

  failCall(wait: string, message: string): void {
    const [serial, id] = wait.split('.').map(Number)
    for (const session of this.open) if (session.serial === serial) session.failCall(id ?? 0, 'Deadlock', message)
  }

  #withFaults(link: Link): Link {
    if (link.peer.role === recorderRole) return link
    const { clock, random } = this.#options.platform
    const { name } = link.peer
    const late = { send: (frame: Uint8Array<ArrayBuffer>) => this.#sessionWith(name)?.forward(frame), signal: this.#options.signal }
    const own = random.fork(`faults/${name}/${++this.#links}`)
    return createFaultyLink(link, { faults: this.#options.faults, clock, random: own, late, delaying: this.#delaying })
  }

  /** Sends delayed messages now. Healing a fault is not enough, because it does not shorten the delay of messages already queued. */
  skipDelays(): void {
    for (const skip of [...this.#delaying]) skip()
  }

  /** Ends every session. No other is opened or accepted afterwards. */
  stop(): void {
    for (const session of [...this.open]) session.shut('ActorDown', `"${this.#options.self.name}" stopped`)
    this.#stopped = true
  }
}

function addTraffic(totals: Map<string, Traffic>, { peerName, traffic }: Session): void {
  const { sent = 0, received = 0 } = totals.get(peerName) ?? {}
  totals.set(peerName, { sent: sent + traffic.sent, received: received + traffic.received })
}
