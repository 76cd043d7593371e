/**
 * Runs a supervision tree on a Host. Children start in order, stop in reverse order, and are restarted according to their supervisor's
 * strategy. A supervisor that exceeds its restart intensity gives up. The root, and any supervisor configured to, then degrades: it reports
 * the failing child as degraded and retries it periodically while the rest keeps running. The tree never exits silently.
 *
 * child-spec.ts describes a tree. supervisor-node.ts and worker-node.ts implement its nodes.
 */
import type { Clock } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import type { ExitReason, FaultHost, Host, Incarnation } from '../host.js'
import { type ChildSpec, checkTree, nameOf, type SupervisorSpec } from './child-spec.js'
import type { SupervisionEvent, TreeEnvironment, TreeNode } from './node.js'
import { type Entry, SupervisorNode } from './supervisor-node.js'
import { WorkerNode } from './worker-node.js'

export type { ChildState, SupervisionEvent, TreeNode } from './node.js'

/** A live view of a worker. */
export type SupervisedWorker = Readonly<Pick<WorkerNode, 'spec' | 'state' | 'incarnation' | 'recent' | 'hasFailedByItself'>>

type NewChild = ChildSpec | { readonly name: string; readonly config: unknown }

export interface Supervisor {
  /**
   * Starts the tree. Resolves when every child has been ready once, is permanently down, or was degraded by a supervisor below the root.
   * Rejects if the root gives up on a child before that.
   */
  start(): Promise<void>
  /** Stops all children in reverse start order. */
  stop(): Promise<void>
  tree(): TreeNode
  /** Returns a worker's latest incarnation, or undefined while it is dormant. */
  incarnation(name: string): Incarnation | undefined
  /** Gives a dormant worker its thread, and resolves when that is ready. Does nothing for any other name. */
  activate(name: string): Promise<void>
  /** Kills a worker, dormant or not, and resolves when it is dead. Returns undefined when there is no such worker. */
  kill(name: string, message: string): Promise<void> | undefined
  /** Makes the restarts so far count neither towards a later backoff nor towards the restart intensity. */
  clearBackoff(): void
  /**
   * Ends the effects of kills and injected faults: a pending restart begins now, a degraded worker has recovered, and a worker's `recent`
   * is empty again. A worker that has failed by itself is left as it is.
   */
  dismissKills(): void
  /** Stops a worker or supervisor and keeps it stopped until restart(). Throws 'NoSuchActor'. */
  stopChild(name: string): Promise<void>
  /** Returns the names of all workers. */
  names(): readonly string[]
  workers(): readonly SupervisedWorker[]
  /**
   * Restarts a worker or supervisor, including one that is degraded, failed or stopped. If an ancestor is down, the ancestor is started
   * instead. Resolves when it is ready. Throws 'NoSuchActor' or 'StartFailed'.
   */
  restart(name: string): Promise<void>
  /**
   * Appends a child to a running supervisor and resolves when the child is ready. A simple-one-for-one supervisor takes only a name and a
   * config. Throws 'NoSuchActor', 'InvalidChildSpec' or 'StartFailed'.
   */
  startChild(supervisor: string, child: NewChild): Promise<void>
  /** Appends a child that stays stopped until restart(). Throws 'NoSuchActor' or 'InvalidChildSpec'. */
  addStoppedChild(supervisor: string, child: ChildSpec): void
  /** Puts the named children of a one-for-one supervisor into this order, after its other children. Throws 'NoSuchActor'. */
  sortChildren(supervisor: string, names: readonly string[]): void
  /** Stops a child and removes it from the tree. Throws 'NoSuchActor'. */
  removeChild(name: string): Promise<void>
}

/** Throws code 'InvalidChildSpec' if the tree is invalid. */
export function createSupervisor(
  spec: SupervisorSpec,
  options: { host: Host; clock: Clock; random: Random; onEvent?: (event: SupervisionEvent) => void },
): Supervisor {
  checkTree(spec)
  const worker = (name: string): WorkerNode | undefined => {
    const node = pathTo(root, name)?.at(-1)?.entry.node
    return node instanceof WorkerNode ? node : undefined
  }
  const { host, clock, random, onEvent = () => {} } = options
  const environment: TreeEnvironment = { host, clock, random, emit: onEvent, request: ({ type, name }) => void worker(name)?.[type]() }
  let reject: (error: Error) => void = () => {}
  const gaveUp = new Promise<never>((_, rejectStart) => {
    reject = rejectStart
  })
  gaveUp.catch(() => {})
  const root = new SupervisorNode(spec, environment, {
    ended: () => {},
    gaveUp: (reason: ExitReason) => reject(new CodedError('StartFailed', `"${spec.name}" gave up: ${reason.message}`)),
  })
  return {
    start: () => Promise.race([root.start(), gaveUp]),
    stop: () => root.stop(),
    tree: () => root.tree(),
    incarnation: (name) => worker(name)?.incarnation,
    activate: async (name) => worker(name)?.activate(),
    kill: (name, message) => worker(name)?.kill(message),
    clearBackoff: () => root.clearBackoff(),
    dismissKills: () => root.dismissKills(),
    async stopChild(name) {
      const { supervisor, entry } = pathTo(root, name)?.at(-1) ?? noSuchActor('stop', name)
      await supervisor.stopChild(entry)
    },
    names: () => workersOf(root).map(({ spec }) => spec.start.name),
    workers: () => workersOf(root),
    restart: (name) => restart(root, name),
    startChild: (name, child) => startChild(root, name, child),
    addStoppedChild(name, child) {
      const parent = supervisorNamed(root, name, 'add a child to')
      parent.addStoppedChild(checkedChild(root, parent, child))
    },
    sortChildren: (name, names) => supervisorNamed(root, name, 'sort the children of').sortChildren(names),
    async removeChild(name) {
      const { supervisor, entry } = pathTo(root, name)?.at(-1) ?? noSuchActor('remove', name)
      await supervisor.removeChild(entry)
    },
  }
}

/** Whether a kill would end something: the actor is starting, running or dormant. */
export function isAlive(supervisor: Supervisor | undefined, actor: string): boolean {
  const holds = (node: TreeNode): boolean =>
    node.type === 'worker' ? node.name === actor && ['starting', 'running', 'stopping'].includes(node.state) : node.children.some(holds)
  return supervisor !== undefined && (supervisor.incarnation(actor)?.isReady === true || holds(supervisor.tree()))
}

/** Wraps a FaultHost so that injecting a fault into a dormant worker activates it first. */
export function activatingFaults(faults: FaultHost, supervisor: Supervisor): FaultHost {
  /** Activations in progress. heal() waits for them, so that it cannot overtake its fault. */
  const activations = new Map<string, Promise<void>>()
  return {
    async fault(name, spec) {
      const activation = activations.get(name) ?? supervisor.activate(name)
      activations.set(name, activation)
      await activation
      activations.delete(name)
      await faults.fault(name, spec)
    },
    async heal(name, id) {
      await activations.get(name)
      return faults.heal(name, id)
    },
    hitsOf: faults.hitsOf,
    faultsOf: faults.faultsOf,
    onFaultHit: (listener) => faults.onFaultHit(listener),
  }
}

interface Step {
  readonly supervisor: SupervisorNode
  readonly entry: Entry
}

/** Returns the path from `supervisor` down to the named child. */
function pathTo(supervisor: SupervisorNode, name: string): readonly Step[] | undefined {
  for (const entry of supervisor.entries) {
    const { node } = entry
    if (nameOf(node.spec) === name) return [{ supervisor, entry }]
    const below = node instanceof SupervisorNode ? pathTo(node, name) : undefined
    if (below) return [{ supervisor, entry }, ...below]
  }
  return undefined
}

function workersOf(supervisor: SupervisorNode, workers: WorkerNode[] = []): WorkerNode[] {
  for (const { node } of supervisor.entries)
    if (node instanceof SupervisorNode) workersOf(node, workers)
    else workers.push(node)
  return workers
}

function noSuchActor(what: string, name: string): never {
  throw new CodedError('NoSuchActor', `Cannot ${what} "${name}": no actor or supervisor of this name`)
}

async function restart(root: SupervisorNode, name: string): Promise<void> {
  if (name === root.spec.name || !root.isUp) {
    if (name !== root.spec.name && !pathTo(root, name)) noSuchActor('restart', name)
    await root.stop()
    return root.start()
  }
  const path = pathTo(root, name) ?? noSuchActor('restart', name)
  const down = path.find(({ entry: { node } }) => node instanceof SupervisorNode && !node.isUp) ?? path.at(-1)
  if (!down) return
  await down.supervisor.restartChild(down.entry)
  const { node } = down.entry
  if (node.state !== 'running') throw new CodedError('StartFailed', `Cannot restart "${name}": "${nameOf(node.spec)}" is ${node.state}`)
}

function supervisorNamed(root: SupervisorNode, name: string, action: string): SupervisorNode {
  const found = name === root.spec.name ? root : pathTo(root, name)?.at(-1)?.entry.node
  if (!(found instanceof SupervisorNode)) throw new CodedError('NoSuchActor', `Cannot ${action} "${name}": no such supervisor`)
  return found
}

async function startChild(root: SupervisorNode, name: string, child: NewChild): Promise<void> {
  const parent = supervisorNamed(root, name, 'start a child of')
  const spec = checkedChild(root, parent, child)
  const { node } = await parent.addChild(spec)
  if (node.state !== 'running') throw new CodedError('StartFailed', `Cannot start "${nameOf(spec)}": it is ${node.state}`)
}

/** Returns the spec of a new child. Throws 'InvalidChildSpec'. */
function checkedChild(root: SupervisorNode, { spec: parent }: SupervisorNode, child: NewChild): ChildSpec {
  const spec = 'type' in child ? child : fromTemplate(parent, child)
  if (parent.template && 'type' in child)
    throw new CodedError('InvalidChildSpec', `Cannot start "${nameOf(child)}": children of "${parent.name}" are made from its template`)
  // Validate the child in its place in the tree: its names must be free, and a significant child needs auto-shutdown.
  const taken = (candidate: string) => candidate === root.spec.name || pathTo(root, candidate) !== undefined
  const { template: _, ...rest } = parent
  checkTree({ ...rest, strategy: 'one-for-one', name: ' ', children: [spec] })
  if (namesIn(spec).some(taken)) throw new CodedError('InvalidChildSpec', `Cannot start "${nameOf(spec)}": a name of it is taken`)
  return spec
}

function namesIn(spec: ChildSpec): string[] {
  return [nameOf(spec), ...(spec.type === 'supervisor' ? spec.children.flatMap(namesIn) : [])]
}

function fromTemplate({ name: of, template }: SupervisorSpec, { name, config }: { name: string; config: unknown }): ChildSpec {
  if (!template) throw new CodedError('InvalidChildSpec', `Cannot start "${name}": "${of}" has no template`)
  return { ...template, type: 'worker', start: { ...template.start, name, config } }
}
