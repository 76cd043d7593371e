/** The cluster's supervisor, over four small actors on the simulator's host. */
import { CodedError } from '../../../../base/errors.js'
import { createSimHost } from '../../../../cluster/sim/host.js'
import { createWire } from '../../../../cluster/sim/link.js'
import { createTimeline, type Timeline } from '../../../../cluster/sim/timeline.js'
import type { Strategy, SupervisorSpec } from '../../../../kernel/supervision/child-spec.js'
import { type ChildState, createSupervisor, type Supervisor, type TreeNode } from '../../../../kernel/supervision/supervisor.js'
import type { Demo, DemoAction, DemoEvent, DemoRun } from '../demo.js'
import { History, type Lane } from './history.js'
import { treeOf } from './tree.js'
import { Workers } from './workers.js'

export interface NodeView extends Readonly<Pick<Lane, 'spec' | 'spans' | 'failures' | 'incarnation'>> {
  readonly name: string
  readonly state: ChildState
  readonly isBroken: boolean
  /** The restarts that currently count towards a supervisor's limit, including a restart that it refused. */
  readonly recentRestarts: number
  readonly children: readonly NodeView[]
}

export const supervisionDemo: Demo<NodeView> = {
  settings: {
    strategy: { label: 'Strategy of shop', values: ['one-for-one', 'rest-for-one', 'one-for-all'] },
    onGiveUp: { label: 'Over its limit', values: ['escalate', 'degrade'] },
  },
  virtualMsMax: 600_000,
  async start(seed, { strategy, onGiveUp }, turn) {
    const run = new SupervisionRun(treeOf(strategy as Strategy, onGiveUp as 'escalate' | 'degrade'), createTimeline({ seed, turn }))
    await run.advance(0)
    return run
  },
}

/** The simulator's time at the demo's time 0. The tree has started by then. */
const originMs = 2_000

class SupervisionRun implements DemoRun<NodeView> {
  at = 0
  readonly events: DemoEvent[] = []
  readonly #timeline: Timeline
  readonly #supervisor: Supervisor
  readonly #history: History
  readonly #workers = new Workers()

  constructor(tree: SupervisorSpec, timeline: Timeline) {
    const { clock, random } = timeline
    const now = (): number => wholeMs(clock.monotonic())
    this.#timeline = timeline
    this.#history = new History(tree)
    this.#supervisor = createSupervisor(tree, {
      host: createSimHost({
        timeline,
        wire: createWire(timeline),
        bind: ({ name }) => ({ behaviour: this.#workers.behaviourOf(name), ports: {} }),
      }),
      clock,
      random: random.fork('supervisor'),
      onEvent: (event) => {
        const remark = this.#history.addEvent(event, now())
        if (remark && now() >= 0) this.events.push({ ...remark, at: now() })
      },
    })
    timeline.onSettled = () => this.#history.addSnapshot(this.#supervisor.tree(), now())
    void this.#supervisor.start()
  }

  get changes(): number {
    return this.events.length
  }

  get nextAt(): number {
    return wholeMs(this.#timeline.upcoming().candidates[0]?.at ?? Number.POSITIVE_INFINITY)
  }

  async advance(to: number): Promise<void> {
    await this.#timeline.run(() => this.nextAt > to, { virtualMs: Number.POSITIVE_INFINITY })
    this.at = to
  }

  async perform({ type, target }: DemoAction): Promise<void> {
    const worker = this.#supervisor.workers().find(({ spec }) => spec.start.name === target)
    if (!worker) throw new CodedError('InvalidOption', `No worker is named "${target}"`)
    if (!['crash', 'break', 'repair'].includes(type)) throw new CodedError('InvalidOption', `A worker has no action "${type}"`)
    const isRunning = worker.state === 'running'
    if (type === 'crash' && !isRunning) throw new CodedError('InvalidOption', `Cannot crash ${target}: it is not running`)
    const effect = type === 'break' ? ', so that it crashes after every start' : ''
    this.events.push({ at: this.at, actor: 'you', tone: 'accent', text: `${type} ${target}${effect}` })
    if (type === 'repair') {
      this.#workers.broken.delete(target)
      return
    }
    if (type === 'break') this.#workers.broken.add(target)
    // The simulator's clock is still at its last event, so the crash is scheduled as an event at the demo's current time.
    if (isRunning) this.#timeline.after(originMs + this.at - this.#timeline.clock.monotonic(), type, () => this.#workers.crash(target))
    await this.advance(this.at)
  }

  view({ name, state, children }: TreeNode = this.#supervisor.tree()): NodeView {
    const { spec, spans, failures, restarts, incarnation } = this.#history.laneOf(name)
    return {
      ...{ name, state, spec, incarnation, spans: [...spans], failures: [...failures] },
      isBroken: this.#workers.broken.has(name),
      recentRestarts: spec.type === 'supervisor' ? restarts.filter((at) => this.at - at < spec.periodMs).length : 0,
      children: children.map((child) => this.view(child)),
    }
  }
}

/** Converts the simulator's time to the demo's. */
const wholeMs = (simulatorMs: number): number => Math.round(simulatorMs) - originMs
