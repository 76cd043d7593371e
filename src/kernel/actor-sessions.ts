/** Connects an actor's sessions to its mailbox and its handlers. */
import type { Metrics } from '../base/metrics.js'
import type { Actor } from './actor.js'
import type { ActorClocks } from './actor-clocks.js'
import { type Address, formatAddress } from './address.js'
import type { DeadLetterReason, DeadLetters } from './dead-letters.js'
import { createDirectory, type Directory } from './directory.js'
import type { Envelope } from './envelope.js'
import { createHandlers } from './handlers.js'
import { Peers, type PeersOptions } from './peers.js'
import { scrapeMethod, scrapeSelf } from './scrape.js'
import type { Session, SessionHost } from './session.js'
import type { Tracer } from './tracer.js'
import { createWaitReporter, type WaitReporter } from './wait-report.js'

export interface ActorSessions {
  readonly directory: Directory
  readonly peers: Peers
  readonly waits: WaitReporter
}

interface SessionOptions extends Omit<PeersOptions, 'directory'> {
  readonly clocks: ActorClocks
  readonly tracer: Tracer
  readonly metrics: Metrics
}

export function connectSessions(actor: Actor, options: SessionOptions): ActorSessions {
  const { self, platform, clocks, tracer, deadLetters } = options
  const { after, monotonic } = clocks.steadyClock
  const deadLetter = deadLetterRecorder(self, deadLetters)
  const { call, cast, open } = createHandlers({
    name: self.name,
    instance: () => actor.instance,
    now: clocks.clock.monotonic,
    unknown: (session, envelope) => deadLetter('no-such-method', session, envelope),
    crash: (error, session, envelope) => actor.crash(error, { session, envelope }),
  })
  const waits = createWaitReporter({
    after,
    waits: () => [...peers.open].flatMap((session) => session.waits()),
    report: (outstanding) => platform.waiting?.(outstanding),
  })
  const host: SessionHost = {
    received: (session, envelope) => actor.receive({ session, envelope }),
    call: (session, envelope) =>
      envelope.method === scrapeMethod ? session.reply(envelope.id, { result: scrapeSelf(options) }) : call(session, envelope),
    cast,
    open,
    closed: (session) => peers.closed(session),
    called: waits.called,
    after,
    now: monotonic,
    tracer,
    deadLetter,
  }
  const directory = createDirectory((run) => platform.defer(() => actor.runCallback(run)))
  const peers: Peers = new Peers(host, { ...options, directory })
  return { directory, peers, waits }
}

type RecordDeadLetter = (reason: DeadLetterReason, session: Session, envelope?: Envelope) => void

export function deadLetterRecorder(self: Address, deadLetters: DeadLetters): RecordDeadLetter {
  return (reason, session, envelope) => {
    const peer = session.peerAddress ? formatAddress(session.peerAddress) : session.peerName
    const isOutgoing = reason === 'not-running'
    const [from, to] = isOutgoing ? [formatAddress(self), peer] : [peer, formatAddress(self)]
    const type = envelope?.type ?? 'unknown'
    deadLetters.add({ reason, from, to, type, ...(envelope && 'method' in envelope ? { method: envelope.method } : {}) })
  }
}
