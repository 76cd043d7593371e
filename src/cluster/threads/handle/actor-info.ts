/** The data behind `troupe ps`: the supervision tree, combined with each actor's health report. */
import { CodedError } from '../../../base/errors.js'
import type { ExitReason } from '../../../kernel/host.js'
import { type ChildState, isAlive, type Supervisor, type TreeNode } from '../../../kernel/supervision/supervisor.js'

/** A 'dormant' actor has no thread because it has no work. A 'paused' one is held by an injected fault. */
export type ActorState = ChildState | 'dormant' | 'paused'

/** Whether the actor has started and has not ended. */
export const isUp = (state: ActorState): boolean => state === 'running' || state === 'dormant' || state === 'paused'

export interface ActorInfo {
  /** The actor's unique name, such as 'store-1'. */
  readonly name: string
  /** The kind of actor, such as 'store-replica'. */
  readonly role: string
  /** Names of the supervisors above it, the root first. */
  readonly path: readonly string[]
  /** What it is doing. Only an actor that has a thread has figures such as `mailbox`, and `details`. */
  readonly state: ActorState
  /** Lasting problems that the actor reports, such as a stuck informer. Absent when there are none. */
  readonly problems?: readonly string[]
  /** One more than its restarts. */
  readonly incarnation: number
  /** How often it has been restarted. */
  readonly restarts: number
  /** Number of queued messages. Undefined if the actor does not respond. */
  readonly mailbox?: number
  /** The number of messages that this incarnation has handled. */
  readonly handled?: number
  /** The number of messages that it recorded as undeliverable. */
  readonly deadLetters?: number
  /** The JavaScript heap that its thread uses. */
  readonly heapBytes?: number
  /** Memory outside the heap: buffers. */
  readonly externalBytes?: number
  /** Present while it has exceeded its restart limit: since when (Unix milliseconds), the number of retries, and the reason. */
  readonly degraded?: TreeNode['degraded']
  /** Recent utilization of its event loop, 0 to 1. */
  readonly load?: number
  /** Why its last incarnation ended. */
  readonly lastExit?: string
  /** Diagnostic state, which differs by role. */
  readonly details?: unknown
}

/** One entry for each actor, in the order of the tree. */
export async function describeActors(supervisor: Supervisor | undefined): Promise<ActorInfo[]> {
  if (!supervisor) return []
  const workers: { node: TreeNode; path: string[] }[] = []
  const walk = (node: TreeNode, path: string[]): void => {
    if (node.type === 'worker') workers.push({ node, path })
    for (const child of node.children) walk(child, [...path, node.name])
  }
  walk(supervisor.tree(), [])
  return Promise.all(workers.map(({ node, path }) => describe(node, path, supervisor)))
}

async function describe(node: TreeNode, path: readonly string[], supervisor: Supervisor): Promise<ActorInfo> {
  const incarnation = node.state === 'running' ? supervisor.incarnation(node.name) : undefined
  // A busy or dying actor must not fail the whole listing.
  const [health, details] = await Promise.all([incarnation?.health().catch(() => undefined), incarnation?.inspect().catch(() => undefined)])
  const usage = incarnation?.usage()
  return {
    name: node.name,
    role: node.role ?? '',
    path,
    state: stateOf(node, health?.paused),
    incarnation: node.incarnation,
    restarts: node.restarts,
    ...(health
      ? { mailbox: health.mailbox, handled: health.handled, deadLetters: sum(health.deadLetters), heapBytes: health.heapBytes }
      : {}),
    ...(health?.problems ? { problems: health.problems } : {}),
    ...(usage ? { load: usage.eventLoopUtilization, externalBytes: usage.externalBytes } : {}),
    ...(node.degraded ? { degraded: node.degraded } : {}),
    ...(node.lastExit ? { lastExit: describeExit(node.lastExit) } : {}),
    ...(details === undefined || details === null ? {} : { details }),
  }
}

export const describeExit = ({ type, message }: ExitReason): string => `${type}: ${message}`

function stateOf({ state, dormant }: TreeNode, isPaused = false): ActorState {
  if (dormant) return 'dormant'
  return isPaused ? 'paused' : state
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, count) => total + count, 0)
}

/** Resolves with false if the actor was not running. Throws 'NoSuchActor'. */
export async function killActor(supervisor: Supervisor, name: string, beforeKill?: () => void): Promise<boolean> {
  const names = supervisor.names()
  if (!names.includes(name))
    throw new CodedError('NoSuchActor', `Cannot kill "${name}": no actor of this name; there are ${names.join(', ')}`, {
      details: { names },
    })
  if (!isAlive(supervisor, name)) return false
  beforeKill?.()
  await supervisor.kill(name, 'killed by request')
  return true
}
