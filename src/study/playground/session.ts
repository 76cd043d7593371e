/**
 * A playground session: a seed, the user's actions, and a position in the run that they determine. Nothing is ever undone: going back starts
 * a new run and replays it. Call one method at a time.
 */
import { CodedError } from '../../base/errors.js'
import { type Action, checkAction, type TimedAction } from './actions.js'
import { limits } from './limits.js'
import { encodeActions, type Link } from './link.js'
import { readManifests } from './manifests.js'
import { type Environment, type Run, startRun } from './run.js'

/** How long act() waits for an action's output, in virtual time. An action that takes longer finishes when the run goes on. */
const outputMs = 100
/** How far step() looks for the next entry of the feed. */
const stepMsMax = 60_000

const never = (): boolean => false

/** Opens the session at time 0, with its actions still to come. */
export async function openSession({ seed, actions }: Pick<Link, 'seed' | 'actions'>, environment: Environment): Promise<Session> {
  return new Session(seed, actions, environment, await startRun(seed, environment))
}

export class Session {
  readonly seed: string
  readonly #environment: Environment
  #actions: readonly TimedAction[]
  #run: Run

  constructor(seed: string, actions: readonly TimedAction[], environment: Environment, run: Run) {
    this.seed = seed
    this.#actions = actions
    this.#environment = environment
    this.#run = run
  }

  /** The current run, to look at. Going back replaces it. */
  get run(): Omit<Run, 'advance' | 'close' | 'becomeReady'> {
    return this.#run
  }

  link(): Required<Link> {
    return { seed: this.seed, actions: this.#actions, at: this.#run.at, hash: this.#run.simulation.timeline.hash() }
  }

  /** Goes forward or back. It stops early if the run ends, or when `enough` returns true; call it again to go on. */
  async goTo(ms: number, enough: () => boolean = never): Promise<void> {
    if (ms < this.#run.at) {
      await this.#run.close()
      this.#run = await startRun(this.seed, this.#environment)
    }
    await this.#run.advance(ms, this.#actions, enough)
  }

  /** Runs until the feed has a new entry. */
  step(): Promise<void> {
    const { entries } = this.#run.feed
    const { length } = entries
    return this.goTo(this.#run.at + stepMsMax, () => entries.length > length)
  }

  /**
   * Performs the action in the next millisecond, in place of all later actions. An error from the API server is part of the run, and appears
   * in the feed. Throws 'InvalidOption' or 'InvalidManifest' for an action that cannot be recorded, and then changes nothing.
   */
  async act(action: Action): Promise<void> {
    const { at, feed } = this.#run
    const subject = `Cannot ${action.type}`
    const ended = this.#run.ended()
    if (ended) throw new CodedError('InvalidOption', `${subject}. ${ended}; rewind or start over`)
    const timed = checkAction({ at: at + 1, ...action }, subject)
    if (timed.type === 'apply') readManifests(timed.yaml)
    const actions = [...this.#actions.filter((one) => one.at <= at), timed]
    if (actions.length > limits.actions || encodeActions(actions).length > limits.linkCharacters)
      throw new CodedError(
        'InvalidOption',
        `${subject}: a link holds at most ${limits.actions} actions and ${limits.linkCharacters} characters; rewind or start over`,
      )
    this.#actions = actions
    await this.goTo(timed.at + outputMs, () => feed.lastAction?.at === timed.at && feed.lastAction.output !== undefined)
  }

  close(): Promise<void> {
    return this.#run.close()
  }
}
