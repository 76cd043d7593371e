/**
 * Coverage of a run: which messages each role received in which state, which faults took effect, and which known messages were never
 * delivered. A passing sweep proves little about a case that it never reached, such as a candidate receiving an append. Coyote calls this
 * activity coverage, and Antithesis calls it "sometimes" assertions. A run pays for it only on request.
 */

import type { ChaosResult } from '../../faults/result.js'
import type { Instance } from '../../kernel/behaviour.js'
import type { Protocol } from '../../kernel/protocol.js'
import type { HostObserver } from '../../kernel/recording.js'
import { requestInfo } from '../../kubernetes/apiserver/pipeline/router.js'
import type { Message } from '../../store/raft/types.js'
import { createObserver, type ObservedMessage } from './observer.js'
import type { SimulateOptions } from './simulation.js'

/** Plain data. `mergeCoverage` combines the coverage of several runs. */
export interface Coverage {
  /** Delivery counts, keyed by role, state and message, separated by tabs. */
  readonly delivered: Readonly<Record<string, number>>
  /** The messages that each role has handlers for. */
  readonly known: Readonly<Record<string, readonly string[]>>
  /** Exit counts, keyed by role and exit reason, separated by a tab. */
  readonly ended: Readonly<Record<string, number>>
  /** For each fault type, how often it was injected and how often it took effect. */
  readonly faults: Readonly<Record<string, { readonly injections: number; readonly hits: number }>>
}

export interface CoverageRecorder {
  readonly observer: HostObserver
  readonly wrapBinding: NonNullable<SimulateOptions['wrapBinding']>
  /** Returns the coverage of the finished run. `chaos` is the result of its plan. */
  coverage(chaos: ChaosResult | undefined): Coverage
}

const replica = 'store-replica'
const raftStates = ['follower', 'pre-candidate', 'candidate', 'leader'] as const
/** The Raft messages between replicas. A replica's local storage messages do not count as deliveries. */
const raftMessages: Readonly<Record<Exclude<Message['type'], `storage${string}`>, true>> = {
  vote: true,
  preVote: true,
  voteResponse: true,
  preVoteResponse: true,
  append: true,
  appendResponse: true,
  heartbeat: true,
  heartbeatResponse: true,
  snapshot: true,
  readIndex: true,
  readIndexResponse: true,
  propose: true,
  transferLeader: true,
  timeoutNow: true,
}
const verbs = ['get', 'list', 'create', 'update', 'patch', 'delete', 'deletecollection']

export function recordCoverage(): CoverageRecorder {
  const delivered: Record<string, number> = {}
  const ended: Record<string, number> = {}
  const known: Record<string, string[]> = {}
  const instances = new Map<string, Instance<Protocol>>()
  const states = new Map<string, string>()
  const count = (counts: Record<string, number>, ...key: string[]): void => {
    const text = key.join('\t')
    counts[text] = (counts[text] ?? 0) + 1
  }
  const stateOf = (name: string): string => {
    const inspected = states.get(name)?.startsWith('running') ? instances.get(name)?.inspect?.() : undefined
    const role = (inspected as { readonly role?: unknown } | undefined)?.role
    return typeof role === 'string' ? role : (states.get(name) ?? 'starting')
  }

  function message({ actor, direction, envelope }: ObservedMessage): void {
    if (direction !== 'received') return
    const { name, role } = actor
    if (envelope.type === 'failure') return count(delivered, role, stateOf(name), `no answer: ${envelope.error.code}`)
    if (envelope.type !== 'call' && envelope.type !== 'cast' && envelope.type !== 'open') return
    for (const one of messagesOf(envelope.method, envelope.params)) count(delivered, role, stateOf(name), one)
  }
  return {
    observer: createObserver({
      message,
      lifecycle({ type, address, ...rest }) {
        const again = address.incarnation > 1 ? ' again' : ''
        if (type === 'started') states.set(address.name, `starting${again}`)
        else if (type === 'ready') states.set(address.name, `running${again}`)
        else if (type === 'ended' && 'reason' in rest) count(ended, address.role, rest.reason.type)
      },
    }),
    wrapBinding(spec, binding) {
      const { behaviour } = binding
      const meet = (instance: Instance<Protocol>): Instance<Protocol> => {
        instances.set(spec.name, instance)
        known[behaviour.role] ??= knownOf(behaviour.role, instance)
        return instance
      }
      return {
        ...binding,
        behaviour: {
          role: behaviour.role,
          init(context, config, ports) {
            const made = behaviour.init(context, config, ports)
            return made instanceof Promise ? made.then(meet) : meet(made)
          },
        },
      }
    },
    coverage: (chaos) => ({ delivered, known, ended, faults: faultsOf(chaos) }),
  }
}

/** Names the messages in an envelope. A Raft cast is a batch of messages, and an API request is named by its verb. */
function messagesOf(method: string, params: unknown): string[] {
  const { messages, path, method: http } = params as Readonly<Record<string, unknown>>
  if (method === 'raft' && Array.isArray(messages))
    return messages.map(({ type }) => (type in raftMessages ? `raft ${type}` : `raft: ${type}`))
  if (typeof path !== 'string' || typeof http !== 'string') return [method]
  const [plain = '', query = ''] = path.split('?')
  const { type, verb } = requestInfo(http, plain, new URLSearchParams(query))
  return [type === 'resource' ? `${method} ${verb}` : `${method} of a path`]
}

function knownOf(role: string, { calls, casts, streams }: Instance<Protocol>): string[] {
  const methods = [calls, casts, streams].flatMap((handlers) => Object.keys(handlers ?? {}))
  if (role === 'apiserver')
    return methods.flatMap((method) => (method === 'request' ? verbs.map((verb) => `request ${verb}`) : [`${method} watch`]))
  return methods.flatMap((method) =>
    role === replica && method === 'raft' ? Object.keys(raftMessages).map((type) => `raft ${type}`) : [method],
  )
}

function faultsOf(chaos: ChaosResult | undefined): Coverage['faults'] {
  const faults: Record<string, { injections: number; hits: number }> = {}
  for (const { name, injections, hits } of chaos?.steps ?? []) {
    const type = chaos?.plan.steps.find((step) => step.name === name)?.fault.type ?? name
    const known = faults[type] ?? { injections: 0, hits: 0 }
    faults[type] = { injections: known.injections + injections, hits: known.hits + hits }
  }
  return faults
}

/** Adds up the coverage of two runs. */
export function mergeCoverage(a: Coverage, b: Coverage): Coverage {
  const sum = (one: Readonly<Record<string, number>>, other: Readonly<Record<string, number>>): Record<string, number> => {
    const counts = { ...one }
    for (const [key, count] of Object.entries(other)) counts[key] = (counts[key] ?? 0) + count
    return counts
  }
  const faults: Record<string, { injections: number; hits: number }> = { ...a.faults }
  for (const [type, { injections, hits }] of Object.entries(b.faults)) {
    const known = faults[type] ?? { injections: 0, hits: 0 }
    faults[type] = { injections: known.injections + injections, hits: known.hits + hits }
  }
  return { delivered: sum(a.delivered, b.delivered), ended: sum(a.ended, b.ended), known: { ...a.known, ...b.known }, faults }
}

/** Lists the known messages that were never delivered. The state is '*' if the role never received the message in any state. */
export function missing({ delivered, known }: Coverage): { readonly role: string; readonly state: string; readonly message: string }[] {
  const seen = Object.keys(delivered).map((key) => key.split('\t'))
  const was = (role: string, message: string, state?: string): boolean =>
    seen.some(([one, at, what]) => one === role && what === message && (state === undefined || at === state))
  return Object.keys(known)
    .sort()
    .flatMap((role) =>
      (known[role] ?? []).flatMap((message) => {
        if (!was(role, message)) return [{ role, state: '*', message }]
        if (role !== replica || !message.startsWith('raft ')) return []
        return raftStates.filter((state) => !was(role, message, state)).map((state) => ({ role, state, message }))
      }),
    )
}
