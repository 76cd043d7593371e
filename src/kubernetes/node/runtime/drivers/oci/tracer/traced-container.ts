/** Keeps a tracer on one container of a pod while it has faults, across restarts of the container and of the tracer. */
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../../../../../base/errors.js'
import type { TracedFault, TracerMessage } from './messages.js'
import { TracerProcess } from './tracer-process.js'

/** What became of a fault. Its containers share one. */
export interface Outcome {
  hits: number
  /** The first reason that it was not in force. */
  interruption: string | undefined
}

const restartDelayMs = 500

export class TracedContainer {
  readonly #firstProcess: () => number | undefined
  readonly #faults = new Set<TracedFault>()
  /** By fault id. An entry outlasts its fault until the tracer's last message about it has arrived. */
  readonly #outcomes = new Map<number, Outcome>()
  #tracer: TracerProcess | undefined
  /** A changed clock outlives its tracer. */
  #hasChangedClocks = false
  #queue: Promise<unknown> = Promise.resolve()

  /** `firstProcess` returns undefined while the container is not running. */
  constructor(firstProcess: () => number | undefined) {
    this.#firstProcess = firstProcess
  }

  get hasFaults(): boolean {
    return this.#outcomes.size > 0
  }

  /** Call remove() afterwards, also if this rejects. */
  add(fault: TracedFault, outcome: Outcome): Promise<void> {
    this.#outcomes.set(fault.id, outcome)
    return this.#inTurn(() => {
      this.#faults.add(fault)
      return this.#configure()
    })
  }

  remove(fault: TracedFault): Promise<void> {
    return this.#inTurn(() => {
      this.#faults.delete(fault)
      // If the tracer dies meanwhile, another one must restore the clocks.
      return this.#configure()
        .catch((error: unknown) => {
          this.#interrupt(messageOf(error))
          return this.#configure()
        })
        .finally(() => this.#outcomes.delete(fault.id))
    })
  }

  /** Brings the outcomes' hits up to date. A tracer that has died is reported as an interruption. */
  count(): Promise<void> {
    return this.#inTurn(async () => this.#tracer?.request({ type: 'count' }).catch(() => {}))
  }

  /** Traces an engine before it starts a process in the container. Resolves with the tracer that did, for adopt(). */
  follow(pid: number): Promise<TracerProcess | undefined> {
    return this.#inTurn(async () => {
      const tracer = this.#tracer
      await tracer?.request({ type: 'follow', pid }).catch((error: unknown) => this.#interrupt(messageOf(error)))
      return tracer
    })
  }

  /** Attaches to the container's processes, unless the current tracer has followed them from their start. */
  adopt(follower?: TracerProcess): Promise<void> {
    return this.#inTurn(async () => {
      if (!follower || follower !== this.#tracer) await this.#configure().catch((error: unknown) => this.#interrupt(messageOf(error)))
    })
  }

  #inTurn<T>(action: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(action)
    this.#queue = result.catch(() => {})
    return result
  }

  async #configure(): Promise<void> {
    if (this.#faults.size === 0) return this.#detach()
    this.#tracer ??= this.#startTracer()
    await this.#tracer.request({ type: 'configure', faults: [...this.#faults], pid: this.#firstProcess() })
    this.#noteClocks()
  }

  async #detach(): Promise<void> {
    const pid = this.#hasChangedClocks ? this.#firstProcess() : undefined
    const tracer = this.#tracer ?? (pid === undefined ? undefined : this.#startTracer())
    this.#tracer = undefined
    await tracer?.request({ type: 'configure', faults: [], pid }).finally(() => tracer.stop())
    this.#hasChangedClocks = false
  }

  #startTracer(): TracerProcess {
    const tracer = new TracerProcess({
      restoresClocks: this.#hasChangedClocks,
      onMessage: (message) => this.#onMessage(message),
      onCrash: (reason) => {
        if (this.#tracer !== tracer) return
        this.#tracer = undefined
        this.#noteClocks()
        this.#interrupt(reason)
        void sleep(restartDelayMs).then(() => this.adopt())
      },
    })
    return tracer
  }

  #onMessage(message: TracerMessage): void {
    if (message.type === 'interruption') this.#interrupt(message.reason)
    if (message.type !== 'hits') return
    const outcome = this.#outcomes.get(message.id)
    if (outcome) outcome.hits += message.count
  }

  #noteClocks(): void {
    this.#hasChangedClocks ||= [...this.#faults].some(({ type }) => type === 'clock')
  }

  #interrupt(reason: string): void {
    for (const outcome of this.#outcomes.values()) outcome.interruption ??= reason
  }
}
