/** Plays a demo in real time. A demo is cheap enough to run on the page's main thread. */
import { messageOf } from '../../../../base/errors.js'
import { Store } from '../../../dashboard/ui/lib/store.js'
import type { Demo, DemoAction, DemoEvent } from '../../../playground/demos/demo.js'
import type { DemoLink } from '../../../playground/demos/link.js'
import { type DemoSession, openDemo } from '../../../playground/demos/session.js'
import type { Control } from '../../cluster/controls.js'
import { turn } from '../../cluster/turn.js'

/** A snapshot of the demo's run at the current time, which the page renders. */
export interface Moment<View> {
  readonly link: DemoLink
  readonly end: number
  readonly ended: string | undefined
  readonly events: readonly DemoEvent[]
  readonly view: View
}

interface State<View> {
  readonly isPlaying: boolean
  /** Why the last command did nothing. */
  readonly error?: string | undefined
  readonly moment?: Moment<View> | undefined
}

/** The most real time that one frame plays. A hidden tab gets no frames, and the demo must not jump ahead when it is shown again. */
const frameMsMax = 250

export class DemoPlayer<View> {
  readonly demo: Demo<View>
  readonly state = new Store<State<View>>({ isPlaying: false })
  /** Virtual time per real time. */
  readonly speed: Store<number>
  /** The played time that is left over after the run's whole milliseconds. Animations add it, so that slow motion is smooth. */
  fractionMs = 0
  #session: DemoSession<View> | undefined
  #queue = Promise.resolve()
  #error: string | undefined
  #isPlaying = false
  #awaitsFrame = false
  /** Set when the user pauses, steps or seeks. While it is false, an action also starts playback. */
  #wantsPause = false

  constructor(demo: Demo<View>, speed: number) {
    this.demo = demo
    this.speed = new Store(speed)
  }

  open(link: string): void {
    this.#command(async () => {
      this.#session = undefined
      this.#isPlaying = this.#wantsPause = false
      this.#session = await openDemo(this.demo, link, turn)
    })
  }

  act(action: DemoAction): void {
    this.#command(async () => {
      await this.#session?.act(action)
      this.#isPlaying = !this.#wantsPause
    })
  }

  send(control: Control): void {
    if (control.type === 'speed') return this.speed.set(control.speed)
    this.#command(async () => {
      this.#isPlaying = control.type === 'play'
      this.#wantsPause = !this.#isPlaying
      if (control.type === 'seek') await this.#session?.goTo(control.at)
      if (control.type === 'step' && !(await this.#session?.step())) this.#error = 'Nothing more will happen until you act'
    })
  }

  #command(run: () => Promise<void>): void {
    this.#enqueue(() => {
      this.#error = undefined
      this.fractionMs = 0
      return run()
    })
  }

  #enqueue(run: () => Promise<void>): void {
    this.#queue = this.#queue
      .then(run)
      .catch((error: unknown) => void (this.#error = messageOf(error)))
      .then(() => this.#publish())
  }

  #publish(): void {
    const session = this.#session
    const moment = session && {
      link: session.link(),
      end: session.end,
      ended: session.ended(),
      events: [...session.run.events],
      view: session.run.view(),
    }
    if (!moment || moment.ended) this.#isPlaying = false
    this.state.set({ isPlaying: this.#isPlaying, error: this.#error, moment })
    if (!this.#isPlaying || this.#awaitsFrame) return
    this.#awaitsFrame = true
    const since = performance.now()
    requestAnimationFrame(() => this.#enqueue(() => this.#playFrame(performance.now() - since)))
  }

  async #playFrame(realMs: number): Promise<void> {
    this.#awaitsFrame = false
    if (!this.#isPlaying || !this.#session) return
    const dueMs = this.fractionMs + Math.min(realMs, frameMsMax) * this.speed.value
    this.fractionMs = dueMs % 1
    await this.#session.goTo(this.#session.run.at + Math.floor(dueMs))
  }
}
