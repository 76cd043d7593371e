/**
 * Plays a session in real time for a page. It takes commands and publishes states, both plain data. It works in short slices, so that a
 * command never waits for a long replay.
 */

import { messageOf } from '../../base/errors.js'
import { type Action, describeAction } from './actions.js'
import { type Details, detailsOf, type Question } from './details.js'
import { formatLink, parseLink } from './link.js'
import type { Environment } from './run.js'
import { openSession, type Session } from './session.js'
import { type View, viewOf } from './view.js'
import { waitsOf } from './waits.js'

export type Command =
  /** Replays a link, and stays paused. */
  | { readonly type: 'open'; readonly link: string }
  | { readonly type: 'play' | 'pause' | 'step' }
  /** Virtual time per real time. */
  | { readonly type: 'speed'; readonly speed: number }
  | { readonly type: 'seek'; readonly at: number }
  | { readonly type: 'act'; readonly action: Action; readonly thenPlay: boolean }
  | { readonly type: 'select'; readonly question: Question | undefined }

export interface Shown {
  readonly seed: string
  readonly at: number
  /** The latest time that has been played since the last action. */
  readonly end: number
  readonly events: number
  readonly hash: string
  /** The parameters of the link to this moment. */
  readonly link: string
  readonly marks: readonly { readonly at: number; readonly text: string }[]
  /** Why the run cannot go on. */
  readonly ended: string | undefined
  /** While the position is that of the opened link: the hash that the link has. */
  readonly linkHash: string | undefined
  /** The YAML of the latest apply. */
  readonly applied: string | undefined
  readonly view: View
  readonly details: Details | undefined
}

export interface PlayerState {
  readonly isPlaying: boolean
  /** During a replay: where it is heading, and the part that is done, from 0 to 1. `shown` is still the position before. */
  readonly replay: { readonly to: number; readonly progress: number } | undefined
  /** Why the last command was refused. */
  readonly error: { readonly command: Command['type']; readonly message: string } | undefined
  /** Undefined until a link has been opened and replayed. */
  readonly shown: Shown | undefined
}

interface PlayerHost extends Environment {
  /** Real milliseconds. */
  now(): number
  wait(ms: number): Promise<void>
  publish(state: PlayerState): void
}

const sliceMs = 60

export class Player {
  readonly #host: PlayerHost
  readonly #commands: Command[] = []
  #isWorking = false
  #session: Session | undefined
  #opened: { readonly at: number; readonly hash?: string } | undefined
  #question: Question | undefined
  #error: PlayerState['error']
  #shown: Shown | undefined
  #isPlaying = false
  #speed = 1
  #end = 0
  /** The time that a replay is heading for. */
  #goal: number | undefined
  /** The fraction of a virtual millisecond that slow motion has not played yet. */
  #owed = 0

  constructor(host: PlayerHost) {
    this.#host = host
  }

  /** Resolves when the player is idle again, or at once if it is already working. */
  async send(command: Command): Promise<void> {
    if (command.type === 'seek' && this.#commands.at(-1)?.type === 'seek') this.#commands.pop()
    this.#commands.push(command)
    if (this.#isWorking) return
    this.#isWorking = true
    while (this.#commands.length > 0 || this.#goal !== undefined || this.#isPlaying) {
      const next = this.#commands.shift()
      await (next ? this.#handle(next) : this.#runSlice()).catch((error: unknown) => {
        this.#error = { command: next?.type ?? 'play', message: messageOf(error) }
        if (!next) [this.#isPlaying, this.#goal] = [false, undefined]
      })
      await this.#publish()
    }
    this.#isWorking = false
  }

  async #handle(command: Command): Promise<void> {
    if (command.type === 'speed') {
      this.#speed = command.speed
      return
    }
    if (command.type === 'select') {
      this.#question = command.question
      return
    }
    this.#error = undefined
    if (command.type === 'open') return this.#open(command.link)
    const session = this.#session
    if (!session) return
    this.#goal = command.type === 'seek' ? command.at : undefined
    if (command.type === 'act') {
      await session.act(command.action)
      this.#end = session.run.at
      this.#isPlaying ||= command.thenPlay
    } else this.#isPlaying = command.type === 'play'
    if (command.type === 'step') await session.step()
  }

  async #open(text: string): Promise<void> {
    await this.#session?.close()
    this.#session = this.#shown = this.#question = this.#goal = undefined
    this.#isPlaying = false
    const link = parseLink(text)
    this.#host.publish({ isPlaying: false, replay: undefined, error: undefined, shown: undefined })
    const { turn, manyListeners } = this.#host
    this.#session = await openSession(link, { turn, manyListeners })
    this.#opened = link
    this.#end = link.actions.at(-1)?.at ?? 0
    this.#goal = link.at > 0 ? link.at : undefined
  }

  async #runSlice(): Promise<void> {
    const session = this.#session as Session
    const begin = this.#host.now()
    const spent = () => this.#host.now() - begin
    const enough = () => spent() > sliceMs
    if (this.#goal !== undefined) {
      await session.goTo(this.#goal, enough)
      if (session.run.at === this.#goal || session.run.ended()) this.#goal = undefined
      return
    }
    const due = this.#owed + this.#speed * sliceMs
    this.#owed = due % 1
    await session.goTo(session.run.at + Math.floor(due), enough)
    if (session.run.ended()) this.#isPlaying = false
    await this.#host.wait(Math.max(0, sliceMs - spent()))
  }

  async #publish(): Promise<void> {
    const session = this.#session
    if (session && this.#goal === undefined) this.#shown = await this.#show(session)
    const at = session?.run.at ?? 0
    const to = this.#goal
    const replay = to === undefined ? undefined : { to, progress: at >= to ? 0 : at / to }
    this.#host.publish({ isPlaying: this.#isPlaying, replay, error: this.#error, shown: this.#shown })
  }

  async #show(session: Session): Promise<Shown> {
    const link = session.link()
    const { seed, at, hash, actions } = link
    if (at !== this.#opened?.at) this.#opened = undefined
    this.#end = Math.max(this.#end, at)
    return {
      seed,
      at,
      end: this.#end,
      events: session.run.simulation.timeline.events,
      hash,
      link: formatLink(link),
      marks: actions.map((action) => ({ at: action.at, text: describeAction(action) })),
      ended: session.run.ended(),
      linkHash: this.#opened?.hash,
      applied: actions.flatMap((action) => (action.type === 'apply' && action.at <= at ? [action.yaml] : [])).at(-1),
      view: await viewOf(session),
      details: this.#question && { ...detailsOf(session, this.#question), waits: await waitsOf(session, this.#question.object) },
    }
  }
}
