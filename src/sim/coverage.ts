/**
 * What a run went through: which messages were delivered to whom in which state, which faults really acted, and by difference what
 * there is and never happened. A sweep that is green and never saw a candidate refuse an append proves less than it seems to
 * (activity coverage, as Coyote has it; "sometimes" assertions, as Antithesis calls them). Nothing of it costs a run that is not asked for it.
 */
import { requestInfo } from '../apiserver/pipeline/router.js'
import type { ChaosResult } from '../chaos/result.js'
import type { Instance } from '../kernel/behaviour.js'
import type { Protocol } from '../kernel/protocol.js'
import type { StageObserver } from '../kernel/recording.js'
import type { Message } from '../raft/types.js'
import { type Heard, listen } from './listen.js'
import type { SimulateOptions } from './world.js'

/** Plain data; that of several runs adds up. */
export interface Coverage {
  /** Deliveries: role, state and message, with tabs between them. */
  readonly delivered: Readonly<Record<string, number>>
  /** By role: the messages that it has handlers for. */
  readonly known: Readonly<Record<string, readonly string[]>>
  /** Ends of incarnations: role and reason, with a tab between them. */
  readonly ended: Readonly<Record<string, number>>
  /** By kind of fault: how often it was put in force, and how often it acted. */
  readonly faults: Readonly<Record<string, { readonly injections: number; readonly hits: number }>>
}

export interface CoverageRecorder {
  readonly observer: StageObserver
  readonly recast: NonNullable<SimulateOptions['recast']>
  /** Of the run, now that it is over; with what became of its plan. */
  coverage(chaos: ChaosResult | undefined): Coverage
}

const replica = 'store-replica'
const raftStates = ['follower', 'pre-candidate', 'candidate', 'leader'] as const
/** Messages between replicas; what a replica says to itself is no delivery. */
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

  function message({ actor, direction, envelope }: Heard): void {
    if (direction !== 'received') return
    const { name, role } = actor
    if (envelope.type === 'failure') return count(delivered, role, stateOf(name), `no answer: ${envelope.error.code}`)
    if (envelope.type !== 'call' && envelope.type !== 'cast' && envelope.type !== 'open') return
    for (const one of messagesOf(envelope.method, envelope.params)) count(delivered, role, stateOf(name), one)
  }
  return {
    observer: listen({
      message,
      lifecycle({ type, address, ...rest }) {
        const again = address.incarnation > 1 ? ' again' : ''
        if (type === 'started') states.set(address.name, `starting${again}`)
        else if (type === 'ready') states.set(address.name, `running${again}`)
        else if (type === 'ended' && 'reason' in rest) count(ended, address.role, rest.reason.type)
      },
    }),
    recast(spec, casting) {
      const { behaviour } = casting
      const meet = (instance: Instance<Protocol>): Instance<Protocol> => {
        instances.set(spec.name, instance)
        known[behaviour.role] ??= knownOf(behaviour.role, instance)
        return instance
      }
      return {
        ...casting,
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

/** The messages in one: a cast between replicas is a batch, a request to the API server is known by its verb. */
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

/** That of two runs together. */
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

/** What there is and never happened: role, state and message, with '*' where no state had it. */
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
