/**
 * Runs one of a plan's clients and checks its history. The faults start after its first successful operation. Its stdin is closed when the
 * cluster has recovered, and it then makes its last reads and exits.
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { faultCatalog } from '../catalog.js'
import type { ProgramOptions } from '../fault-target.js'
import { runInPod } from '../in-cluster.js'
import { Deadline } from '../load.js'
import { formatDuration } from '../plan/duration.js'
import type { PlanClient } from '../plan/plan.js'
import { lastLineOf } from '../probes.js'
import type { RecoveryContext } from '../recovery.js'
import type { ChaosEvent, ClientResult } from '../result.js'
import { checkHistory } from './check-history.js'
import { HistoryReader } from './history-reader.js'
import { observes } from './signatures.js'

/** The lines after `from`, up to and including `to`. */
interface Span {
  readonly from: number
  to: number
}

const pollMs = 20
const stderrMax = 2_000

export class ClientRunner {
  readonly #client: PlanClient
  readonly #context: RecoveryContext
  readonly #history: HistoryReader
  readonly #closeStdin = new AbortController()
  readonly #kill = new AbortController()
  readonly #injections = new Map<string, Span & { readonly step: string }>()
  /** From the first injection to the end of the plan's duration. */
  #faults: Span | undefined
  #stderr = ''
  #state: 'new' | 'running' | 'ended' = 'new'
  /** Why the history is incomplete. */
  #problem: string | undefined

  constructor(client: PlanClient, context: RecoveryContext) {
    this.#client = client
    this.#context = context
    this.#history = new HistoryReader(client.model)
  }

  /** Resolves with whether the client works, so that the faults may start. */
  async start(): Promise<boolean> {
    this.#state = 'running'
    void this.#run()
    const hasSucceeded = (): boolean => this.#history.operations.some(({ outcome }) => outcome === 'ok')
    if (!(await this.#waitFor(hasSucceeded))) this.#giveUp(`had no successful operation within ${this.#timeout()}, before any fault`)
    return this.#state === 'running' && !this.#kill.signal.aborted
  }

  observe(event: ChaosEvent): void {
    const line = this.#history.lines.length
    if (event.type === 'injected') {
      const span = { from: line, to: Number.POSITIVE_INFINITY }
      this.#faults ??= span
      if (faultCatalog[event.fault.type].lasts) this.#injections.set(event.id, { ...span, step: event.step })
    }
    const ended =
      event.type === 'healed' ? this.#injections.get(event.id) : event.type === 'phase' && event.phase === 'healed' && this.#faults
    if (ended) ended.to = line
  }

  /** Ends the client, checks its history and adds to the findings. Resolves with undefined if it was never started. */
  async finish(): Promise<ClientResult | undefined> {
    if (this.#state === 'new') return undefined
    const { cluster, findings, signal } = this.#context
    this.#closeStdin.abort()
    if (!(await this.#waitFor(() => false))) this.#giveUp(`did not exit within ${this.#timeout()} after its stdin was closed`)
    const pause = (): Promise<boolean> => sleep(cluster.clock, 0).then(() => !signal.aborted)
    const checked = await checkHistory(this.#history, { pause })
    const doubt = checked.outcome === 'failed' ? undefined : (this.#problem ?? checked.reasons[0] ?? this.#whyUntested())
    const { name } = this.#client
    const result: ClientResult = {
      name,
      ...checked,
      ...(doubt ? { outcome: 'inconclusive', reasons: [doubt] } : {}),
      notChecked: [...checked.notChecked, ...this.#stepsWithoutSuccess()],
      history: this.#history.lines.map((line) => `${line}\n`).join(''),
      ...(this.#stderr ? { stderr: this.#stderr } : {}),
    }
    findings[result.outcome === 'failed' ? 'failures' : 'doubts'].push(...result.reasons.map((reason) => `client "${name}": ${reason}`))
    if (result.outcome === 'failed' && this.#problem) findings.warnings.push(`client "${name}": ${this.#problem}`)
    return result
  }

  async #run(): Promise<void> {
    const { cluster } = this.#context
    const { command, pod } = this.#client
    const options: ProgramOptions = {
      signal: this.#kill.signal,
      closeStdin: this.#closeStdin.signal,
      onOutput: (text, stream) => {
        if (stream === 'stderr') this.#stderr = (this.#stderr + text).slice(-stderrMax)
        else if (!this.#kill.signal.aborted) this.#history.write(text)
        if (this.#history.problem) this.#giveUp(this.#history.problem)
      },
    }
    try {
      const code = await (pod ? runInPod(cluster, pod, command, options) : cluster.command?.(command, options))
      const isEarly = !this.#closeStdin.signal.aborted
      // The last line of a client that crashed can be cut off.
      if (code === 0 && !this.#kill.signal.aborted) this.#history.end()
      if (code !== 0 || isEarly)
        this.#giveUp(`exited with ${code}${isEarly ? ' before its stdin was closed' : ''}${lastLineOf(this.#stderr)}`)
    } catch (error) {
      this.#giveUp(`could not run: ${messageOf(error)}`)
    }
    this.#state = 'ended'
  }

  #giveUp(problem: string): void {
    this.#problem ??= this.#context.signal.aborted ? 'was stopped with the run' : problem
    this.#kill.abort()
  }

  #timeout(): string {
    return formatDuration(this.#client.timeoutMs)
  }

  /** Resolves with true once the condition holds or the client has ended, and with false after the timeout or a cancellation. */
  async #waitFor(condition: () => boolean): Promise<boolean> {
    const { cluster, meter, signal } = this.#context
    const deadline = new Deadline(meter, this.#client.timeoutMs)
    while (this.#state !== 'ended' && !this.#kill.signal.aborted && !condition()) {
      if (signal.aborted || deadline.isOver()) return false
      await sleep(cluster.clock, pollMs)
    }
    return true
  }

  #hasSuccessIn({ from, to }: Span): boolean {
    return this.#history.operations.some(({ outcome, call, return: returned = 0 }) => outcome === 'ok' && call > from && returned <= to)
  }

  #whyUntested(): string | undefined {
    if (!this.#faults) return undefined
    if (!this.#hasSuccessIn(this.#faults)) return 'no operation succeeded during the faults'
    const { from } = this.#faults
    const { operations, model } = this.#history
    const hasRead = operations.some(({ outcome, call, input }) => outcome === 'ok' && call > from && observes(model, input))
    return hasRead ? undefined : 'no read succeeded after the first fault'
  }

  #stepsWithoutSuccess(): string[] {
    const spans = [...this.#injections.values()]
    return [...new Set(spans.map(({ step }) => step))]
      .filter((step) => !spans.some((span) => span.step === step && this.#hasSuccessIn(span)))
      .map((step) => `the time of step "${step}", in which no operation succeeded`)
  }
}
