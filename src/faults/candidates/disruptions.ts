/** The disruptions that a search draws from. Each depends only on the shape of a workload, never on the software in it. */

import { grouped } from '../../base/lists.js'
import type { Random } from '../../base/random.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { FaultType } from '../catalog.js'
import { whyNoRollout } from '../operations/rollout.js'
import type { PodTarget } from '../pods/selector.js'
import { byName, claimsOf, type Subject, type Survey } from './survey.js'

interface Action {
  /** As in a plan file. */
  readonly fault: { readonly type: FaultType } & Readonly<Record<string, unknown>>
  readonly forMs?: number
}

export interface Disruption {
  /** Unique in a survey, and the same after a new installation. */
  readonly title: string
  /** They run one after another. The first one's type is the disruption's. */
  readonly actions: readonly [Action, ...Action[]]
  /** What it most often breaks: the data that clients check, or the availability that probes check. */
  readonly threatens?: 'data' | 'availability' | undefined
  /** Strong disruptions with the same title here run at once in one plan, which saves a try for each further workload. */
  readonly jointTitle?: string | undefined
  /** Why it must not run. */
  readonly obstacle?: string
  /** In a pair, an `event` happens while a `background` is in force. */
  readonly role?: 'background' | 'event'
}

export type Timed = Action & { readonly atMs: number }

export const typeOf = ({ actions }: Disruption): FaultType => actions[0].fault.type

/** Times the actions one after another, with a gap between them. */
export function inSequence({ actions }: Disruption, fromMs: number, gapMs: number): Timed[] {
  const timed: Timed[] = []
  for (const action of actions) {
    const last = timed.at(-1)
    timed.push({ ...action, atMs: last ? last.atMs + (last.forMs ?? 0) + gapMs : fromMs })
  }
  return timed
}

/** Longer than a failure detector of 30 s and the election after it. */
const failoverMs = 45_000
const membersMax = 5

const briefMs = (random: Random): number => 1_000 * random.between(12, 18)
const anyMs = (random: Random): number => (random.chance(0.25) ? failoverMs : briefMs(random))

function memberOf({ isStateful, selector }: Subject, pod: Pod): PodTarget {
  return isStateful ? { selector: byName([pod]), mode: 'all' } : { selector, mode: 'one' }
}

/** The leader is unknown, so every member has its turn. A new installation is most often led by the first, whose turn is the long one. */
function inTurn(subject: Subject, random: Random, faultOf: (member: PodTarget) => Action['fault']): Disruption['actions'] {
  const [first, ...others] = subject.pods.map((pod) => faultOf(memberOf(subject, pod))) as [Action['fault'], ...Action['fault'][]]
  const rest = random.shuffle(others).slice(0, subject.isStateful ? membersMax - 1 : 0)
  return [{ fault: first, forMs: failoverMs }, ...rest.map((fault) => ({ fault, forMs: briefMs(random) }))]
}

function* ofNetwork(subject: Subject, random: Random): Generator<Disruption> {
  const { name, selector, pods, peers, peerCount } = subject
  if (peerCount > 1) {
    const isolate = (member: PodTarget): Action['fault'] => ({ type: 'pod-split', shape: 'one', selector: peers, around: member.selector })
    // A smaller workload would lose its majority, which could hide the failover of another.
    const jointTitle = pods.length >= 3 ? 'isolate the members of the replicated workloads in turn' : undefined
    yield { title: `isolate the members of ${name} in turn`, jointTitle, threatens: 'data', actions: inTurn(subject, random, isolate) }
  }
  const shapes = [
    ['one', 2, 'one member and its peers'],
    ['bridge', 3, 'two sides with a bridge'],
    ['majority', 5, 'a majority and a minority'],
  ] as const
  const background = (title: string, fault: Action['fault']): Disruption => ({
    title,
    role: 'background',
    actions: [{ fault, forMs: anyMs(random) }],
  })
  for (const [shape, least, words] of shapes)
    if (pods.length >= least) yield background(`split ${name} into ${words}`, { type: 'pod-split', shape, selector })
  const member = memberOf(subject, random.pick(pods))
  const direction = random.pick(['both', 'to', 'from'])
  const delay = { latency: random.between(50, 500), jitter: random.between(0, 50) }
  yield background(`disconnect a member of ${name}`, { type: 'pod-partition', direction, ...member })
  yield background(`delay the packets of a member of ${name}`, { type: 'pod-traffic', delay, ...member })
  yield background(`lose packets of a member of ${name}`, { type: 'pod-traffic', loss: { loss: random.pick([5, 20, 50]) }, ...member })
}

function* ofProcesses(subject: Subject, random: Random): Generator<Disruption> {
  const { name, selector, pods } = subject
  const pod = random.pick(pods)
  const member = memberOf(subject, pod)
  const containersOf = ({ spec }: Pod): string[] => spec?.containers.map((container) => container.name) ?? []
  const crash = { type: 'container-kill', containerNames: containersOf(pod) } as const
  const total = { threatens: 'data', jointTitle: 'crash all workloads at once' } as const
  if (pods.length > 1) {
    yield { title: `pause the members of ${name} in turn`, actions: inTurn(subject, random, (one) => ({ type: 'pod-pause', ...one })) }
    // A kill names its containers, so pods with different ones need a step each.
    const alike = grouped(pods, (other) => containersOf(other).join())
    if (alike.size === 1) yield { title: `crash all of ${name}`, ...total, actions: [{ fault: { ...crash, selector } }] }
    else
      for (const [names, some] of alike) {
        const fault = { ...crash, containerNames: names.split(','), selector: byName(some) }
        yield { title: `crash the containers ${names} of ${name}`, ...total, actions: [{ fault }] }
      }
  }
  const alone = pods.length === 1 && total
  yield { title: `crash a member of ${name}`, ...alone, role: 'event', actions: [{ fault: { ...crash, ...member } }] }
  yield {
    title: `pause a member of ${name}`,
    role: 'background',
    actions: [{ fault: { type: 'pod-pause', ...member }, forMs: anyMs(random) }],
  }
  yield {
    title: `keep a member of ${name} down`,
    role: 'background',
    actions: [{ fault: { type: 'pod-failure', ...member }, forMs: anyMs(random) }],
  }
  // Without a grace period, the old and the new pod could both use the claim.
  const kill = { type: 'pod-kill', gracePeriod: 1, ...member } as const
  if (controllerOf(pod)) yield { title: `delete a member of ${name}`, threatens: 'availability', role: 'event', actions: [{ fault: kill }] }
  if (claimsOf(pod).length === 0) return
  // A running program may never read the file again.
  const restart = { fault: { ...crash, ...member } }
  yield { title: `truncate a file of ${name}`, threatens: 'data', actions: [{ fault: { type: 'pod-file-truncate', ...member } }, restart] }
  yield {
    title: `flip bits in a file of ${name}`,
    threatens: 'data',
    actions: [{ fault: { type: 'pod-file-bitflip', ...member } }, restart],
  }
}

/** Each pod may use its grace period, its minReadySeconds and a minute to start. */
function rolloutMs({ pods, object }: Subject): number {
  const startSeconds = 60 + (object?.spec?.minReadySeconds ?? 0)
  return 1_000 * pods.reduce((sum, { spec }) => sum + Number(spec?.terminationGracePeriodSeconds ?? 30) + startSeconds, 60)
}

const limitOf = (subjects: readonly Subject[]): number => Math.min(86_400_000, Math.max(...subjects.map(rolloutMs)))

function* ofOperations(subject: Subject): Generator<Disruption> {
  const { name, object, isAutoscaled } = subject
  if (!object) return
  const target = { workload: `${object.kind}/${object.metadata.name}`, namespace: object.metadata.namespace, timeout: limitOf([subject]) }
  if (!whyNoRollout(object))
    yield {
      title: `restart ${name}`,
      threatens: 'availability',
      role: 'event',
      actions: [{ fault: { type: 'rolling-restart', ...target } }],
    }
  // An additional member may need configuration that the manifests lack.
  const replicas = (object.spec?.replicas ?? 0) - 1
  if (replicas >= (subject.isStateful ? 2 : 1) && !isAutoscaled)
    yield {
      title: `scale ${name} down and back`,
      role: 'event',
      actions: [{ fault: { type: 'scale', replicas, restore: true, ...target } }],
    }
}

function* ofNodes({ subjects, nodes, busyNodes, powerLossNodes, drainableNodes }: Survey, random: Random): Generator<Disruption> {
  const cut = (names: readonly string[]): [Action] => [{ fault: { type: 'power-loss', nodes: names }, forMs: 2_000 }]
  if (powerLossNodes.length > 0) yield { title: 'cut the power of all nodes', threatens: 'data', actions: cut(nodes) }
  if (powerLossNodes.length > 1) yield { title: 'cut the power of a node', role: 'event', actions: cut([random.pick(powerLossNodes)]) }
  if (busyNodes.length === 0) return
  const node = random.pick(busyNodes)
  yield { title: 'stop a node', role: 'event', actions: [{ fault: { type: 'node-stop', nodes: node }, forMs: anyMs(random) }] }
  // The node controller reacts after 50 s.
  yield { title: 'disconnect a node from the API server', actions: [{ fault: { type: 'node-partition', nodes: node }, forMs: 65_000 }] }
  const drain = { type: 'drain', nodes: drainableNodes, hold: 0, deleteEmptyDirData: true, timeout: limitOf(subjects) } as const
  if (drainableNodes.some((one) => busyNodes.includes(one)))
    yield { title: 'drain the nodes in turn', threatens: 'availability', role: 'event', actions: [{ fault: drain }] }
}

const hasState = ({ pods, isStateful }: Subject): boolean => isStateful || pods.some((pod) => claimsOf(pod).length > 0)

function spared({ name, runsTest }: Subject, disruptions: Iterable<Disruption>): Disruption[] {
  const obstacle = `${name} runs a client or a probe, which needs a pod of its own`
  return [...disruptions].map((one) => (runsTest ? { ...one, obstacle } : one))
}

export function disruptionsOf(survey: Survey, random: Random): Disruption[] {
  const ofSubject = (subject: Subject): Disruption[] => {
    const all = [...ofNetwork(subject, random), ...spared(subject, ofProcesses(subject, random)), ...spared(subject, ofOperations(subject))]
    const holdsData = hasState(subject) || !survey.subjects.some(hasState)
    return all.map((one) => (one.threatens === 'data' && !holdsData ? { ...one, threatens: undefined } : one))
  }
  return random.shuffle([...survey.subjects.flatMap(ofSubject), ...ofNodes(survey, random)])
}
