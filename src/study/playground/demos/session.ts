/** A position in a demo's run. Going back starts a new run and replays the actions. Call one method at a time. */
import { CodedError } from '../../../base/errors.js'
import type { Turn } from '../../../cluster/sim/timeline.js'
import { limits } from '../limits.js'
import type { Demo, DemoAction, DemoRun } from './demo.js'
import { type DemoLink, parseDemoLink } from './link.js'

/** Throws 'InvalidOption' for a link that is damaged, or that has an impossible action. */
export async function openDemo<View>(demo: Demo<View>, text: string, turn: Turn): Promise<DemoSession<View>> {
  const link = parseDemoLink(demo, text)
  const start = async () => demo.start(link.seed, link.settings, turn)
  const session = new DemoSession(link, demo.virtualMsMax, start, await start())
  // The actions that are still to come are tried now, so that playing cannot fail later.
  await session.goTo(link.actions.at(-1)?.at ?? 0)
  await session.goTo(link.at)
  return session
}

export class DemoSession<View> {
  /** The latest time that this run has reached. */
  end = 0
  readonly #virtualMsMax: number
  readonly #start: () => Promise<DemoRun<View>>
  #link: DemoLink
  #run: DemoRun<View>
  /** How many of the link's actions the run has performed. */
  #performed = 0

  constructor(link: DemoLink, virtualMsMax: number, start: () => Promise<DemoRun<View>>, run: DemoRun<View>) {
    this.#link = link
    this.#virtualMsMax = virtualMsMax
    this.#start = start
    this.#run = run
  }

  get run(): Pick<DemoRun<View>, 'at' | 'events' | 'view'> {
    return this.#run
  }

  link(): DemoLink {
    return { ...this.#link, at: this.#run.at }
  }

  /** Returns why the run cannot continue, or undefined if it can. */
  ended(): string | undefined {
    return this.#run.at < this.#virtualMsMax ? undefined : `A run is limited to ${this.#virtualMsMax / 60_000} virtual minutes`
  }

  async goTo(ms: number): Promise<void> {
    if (ms < this.#run.at) {
      this.#run = await this.#start()
      this.#performed = 0
    }
    for (const action of this.#link.actions.slice(this.#performed).filter(({ at }) => at <= ms)) {
      await this.#run.advance(action.at)
      await this.#run.perform(action)
      this.#performed++
    }
    await this.#run.advance(Math.min(ms, this.#virtualMsMax))
    this.end = Math.max(this.end, this.#run.at)
  }

  /** Runs to the next change. Returns false if none will come. */
  async step(): Promise<boolean> {
    const { changes } = this.#run
    while (this.#run.changes === changes) {
      const next = Math.min(this.#run.nextAt, this.#link.actions[this.#performed]?.at ?? Number.POSITIVE_INFINITY)
      if (!Number.isFinite(next) || this.ended()) return false
      await this.goTo(next)
    }
    return true
  }

  /** Performs the action now, and discards the link's later actions. An impossible action throws 'InvalidOption' and changes nothing. */
  async act(action: DemoAction): Promise<void> {
    if (this.#performed >= limits.actions)
      throw new CodedError('InvalidOption', `A run is limited to ${limits.actions} actions. Rewind, or start over`)
    await this.#run.perform(action)
    this.#link = { ...this.#link, actions: [...this.#link.actions.slice(0, this.#performed), { ...action, at: this.#run.at }] }
    this.#performed++
    this.end = this.#run.at
  }
}
