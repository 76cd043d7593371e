/** Finds what keeps a component from working: its own state, a fault on it or on its link to the API server, or an impaired dependency. */

import { type FaultSpec, matchesActor } from '../kernel/faults.js'
import type { ApiFault } from '../kubernetes/apiserver/faults/protocol.js'
import type { Blocker } from '../kubernetes/why/explanation.js'
import { activatorName, type Work } from '../kubernetes/why/work.js'
import type { Component, ComponentStates, NamedFault } from './components.js'
import { stopsNode } from './types/nodes.js'

/** Injected delays shorter than this are not reported, because they cannot explain a wait that a user would notice. */
const noticeableMs = 100
const passing = ['ComponentSlow', 'ComponentRestarting', 'ComponentAbsent']

export function impairment(name: string, reason: string, text: string, fault?: Pick<NamedFault, 'id' | 'type'>): Blocker {
  return {
    object: { group: 'troupe.dev', kind: 'Component', namespace: '', name },
    reason,
    message: fault ? `${text} by the ${fault.type} fault "${fault.id}"` : text,
    stuck: !passing.includes(reason),
    ...(fault && { fault: { id: fault.id, type: fault.type } }),
    blockers: [],
  }
}

export const asNote = (blocker: Blocker): Blocker => ({ ...blocker, stuck: false, blockers: blocker.blockers.map(asNote) })

export function impairmentsOf(states: ComponentStates, component: Component, work: Work): Blocker[] {
  const server = apiServerOf(states)
  return [
    ...ownImpairments(states, component),
    ...clockFaults(states, component, work),
    ...(server ? [...linkFaults(states, component, server), ...apiFaults(states, component, server, work)] : []),
    ...activatorImpairments(states, component, work),
    ...electorImpairments(states, component, work),
  ]
}

const waiting = ({ name }: Component, text: string, blockers: readonly Blocker[]): Blocker[] =>
  blockers.length > 0 ? [{ ...impairment(name, 'ComponentWaiting', text), stuck: blockers.some(({ stuck }) => stuck), blockers }] : []

function activatorImpairments(states: ComponentStates, component: Component, work: Work): Blocker[] {
  const activator = states.components.find(({ name }) => name === activatorName)
  if (!activator || !component.dormant || !['controller', 'addon'].includes(component.role)) return []
  return waiting(component, 'is dormant until the activator wakes it', impairmentsOf(states, activator, work))
}

function electorImpairments(states: ComponentStates, component: Component, work: Work): Blocker[] {
  const elector = states.components.find(({ role }) => role === 'elector')
  if (!elector || !component.lease) return []
  // The request that creates a Lease has no name in its path.
  const hits = work.hits?.filter(({ lease }) => lease === component.lease || lease === '') ?? []
  const blockers = impairmentsOf(states, elector, { component: elector.name, kinds: [], hits })
  // A paused elector cannot make the component the leader, but it does not end an existing leadership either.
  if (!component.dormant && blockers.every(({ reason }) => reason === 'ComponentPaused'))
    return waiting(component, 'cannot become the leader, but works on if it already is', blockers.map(asNote))
  return waiting(component, "works only while its host holds the leader's Lease", blockers)
}

/** Returns the impairments of the API server and the store, which affect every request. */
export function outageOf(states: ComponentStates): Blocker[] {
  const server = apiServerOf(states)
  return server ? [...ownImpairments(states, server), ...storeOutage(states, server)] : []
}

/** Returns the API server that components use, which is the first running server. */
function apiServerOf({ components }: ComponentStates): Component | undefined {
  const servers = components.filter(({ role }) => role === 'apiserver')
  return servers.find(({ state }) => state === 'running') ?? servers[0]
}

/**
 * Reports a store without quorum. The store works if a healthy replica can reach a majority, and the API server can reach a member of it.
 */
function storeOutage(states: ComponentStates, server: Component): Blocker[] {
  const replicas = states.components.filter(({ role }) => role.startsWith('store-'))
  const healthy = replicas.filter((one) => ownImpairments(states, one).length === 0)
  const areLinked = (a: Component, b: Component): boolean => a === b || linkFaults(states, a, b).length === 0
  const majorities = healthy
    .map((leader) => healthy.filter((one) => areLinked(leader, one)))
    .filter(({ length }) => length * 2 > replicas.length)
  if (majorities.flat().some((one) => areLinked(server, one))) return []
  const blockers = [
    ...replicas.flatMap((one) => ownImpairments(states, one)),
    ...healthy.flatMap((one, i) => [server, ...healthy.slice(i + 1)].flatMap((other) => linkFaults(states, one, other))),
  ]
  const text = 'has no healthy majority of replicas that the API server can reach'
  return blockers.length > 0 ? [{ ...impairment('store', 'NoQuorum', text), stuck: blockers.some(({ stuck }) => stuck), blockers }] : []
}

/** Finds the user's fault for a spec. A fault with several targets installs one spec for each, with an id of the form FAULT_ID/SUFFIX. */
const faultBehind = ({ faults }: ComponentStates, spec: FaultSpec): Pick<NamedFault, 'id' | 'type'> =>
  faults.find(({ id }) => spec.id === id || spec.id.startsWith(`${id}/`)) ?? spec

function ownImpairments(states: ComponentStates, component: Component): Blocker[] {
  const { name, specs, hang } = component
  const found = specs.flatMap((spec) => {
    const by = (reason: string, text: string): Blocker => impairment(name, reason, text, faultBehind(states, spec))
    if (spec.type === 'pause') return by('ComponentPaused', 'is paused')
    if (spec.type === 'slow' && delayOf(spec) >= noticeableMs) return by('ComponentSlow', 'is slowed')
    return spec.layer === 'disk' && ['full', 'torn-write'].includes(spec.type)
      ? by('ComponentFailing', 'is kept from writing to its disk')
      : []
  })
  if (component.state !== 'running') return [...found, notRunning(states, component)]
  return hang ? [...found, impairment(name, 'ComponentPaused', 'is blocked', hang)] : found
}

function notRunning({ faults }: ComponentStates, { name, role, state, lastExit }: Component): Blocker {
  const exit = lastExit ? `. Its last exit was ${lastExit.type}: ${lastExit.message}` : ''
  if (state === 'degraded' || state === 'failed')
    return impairment(name, 'ComponentStopped', `is ${state}, because its supervisor gave up restarting it${exit}`)
  if (state !== 'stopped' && state !== 'stopping') return impairment(name, 'ComponentRestarting', `is waiting to start${exit}`)
  const fault = faults.find(({ type, targets }) => stopsNode(type) && targets.some((node) => name === `${role}-${node}`))
  return impairment(name, 'ComponentStopped', 'is stopped', fault)
}

function delayOf(spec: FaultSpec): number {
  const {
    delayMs = 0,
    jitterMs = 0,
    perMessageMs = 0,
    lagMs = 0,
  } = spec as Partial<Record<`${'delay' | 'jitter' | 'perMessage' | 'lag'}Ms`, number>>
  return delayMs + jitterMs + perMessageMs + lagMs
}

/** Returns the message faults between two components, in either direction. `drop` applies only to Raft's messages between replicas. */
function linkFaults(states: ComponentStates, one: Component, other: Component): Blocker[] {
  const sent = (from: Component, to: Component): FaultSpec[] =>
    from.specs.filter((spec) => spec.layer === 'message' && matchesActor(spec.peers, to))
  const specs = new Map([...sent(one, other), ...sent(other, one)].map((spec) => [spec.id, spec]))
  return [...specs.values()].flatMap((spec) => {
    const dropsAll = spec.layer === 'message' && spec.type === 'drop' && spec.probability === 1 && one.role === other.role
    if (spec.type === 'cut' || spec.type === 'clog' || dropsAll)
      return impairment(one.name, 'ComponentCutOff', `is cut off from ${other.name}`, faultBehind(states, spec))
    const text = `has its messages with ${other.name} delayed`
    return delayOf(spec) >= noticeableMs ? impairment(one.name, 'ComponentSlow', text, faultBehind(states, spec)) : []
  })
}

function clockFaults(states: ComponentStates, { name, specs }: Component, { due }: Work): Blocker[] {
  return specs.flatMap((spec) => {
    if (spec.layer !== 'clock' || !due) return []
    const isBehind = spec.type === 'drift' ? spec.rate < 1 : spec.type === 'skew' && spec.offsetMs < 0 && due === 'time'
    return isBehind ? impairment(name, 'ComponentSlow', 'has its clock held back', faultBehind(states, spec)) : []
  })
}

const apiEffects: Partial<Record<ApiFault['type'], readonly [reason: string, text: string]>> = {
  error: ['ComponentFailing', 'has its requests rejected'],
  'response-lost': ['ComponentSlow', 'has its responses dropped'],
  latency: ['ComponentSlow', 'has its requests delayed'],
  lagging: ['ComponentSlow', 'has its view of the cluster delayed'],
  frozen: ['ComponentCutOff', 'has its view of the cluster frozen'],
  hidden: ['ComponentCutOff', 'has watch events hidden from it'],
  past: ['ComponentSlow', 'has its view of the cluster set back'],
}

/** Returns the API faults that have hit a request needed for this work. A fault that lets some requests pass counts only as a delay. */
function apiFaults(states: ComponentStates, { name }: Component, server: Component, { hits = [] }: Work): Blocker[] {
  return server.specs.flatMap((spec) => {
    if (spec.layer !== 'api' || !hits.some(({ actor, id }) => actor === name && id === spec.id)) return []
    const { type, times, probability = 1 } = spec as FaultSpec & ApiFault
    const [reason, text] = apiEffects[type] ?? []
    if (!reason || !text || ((type === 'latency' || type === 'lagging') && delayOf(spec) < noticeableMs)) return []
    const isPartial = type === 'error' && (times !== undefined || probability < 1)
    const fault = faultBehind(states, spec)
    return isPartial ? impairment(name, 'ComponentSlow', 'has had some requests rejected', fault) : impairment(name, reason, text, fault)
  })
}
