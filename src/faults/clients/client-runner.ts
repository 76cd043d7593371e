/**
 * Runs one of a plan's clients and checks its history. The faults start after its first successful write. Its stdin is closed when it and
 * the cluster have recovered, and it then makes its last reads and exits.
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { clientSource, type Source } from '../application-result.js'
import { faultCatalog } from '../catalog.js'
import type { ProgramOptions } from '../fault-target.js'
import { findPod, runInPod } from '../in-cluster.js'
import { Deadline } from '../load.js'
import type { Signs } from '../observation.js'
import type { PlanClient } from '../plan/plan.js'
import { lastLineOf } from '../probes.js'
import type { RecoveryContext } from '../recovery.js'
import type { ChaosEvent, ClientResult } from '../result.js'
import { isOperation } from '../types/operations.js'
import { formatDuration } from '../verdicts/duration.js'
import { assessHistory } from '../verdicts/histories/check-history.js'
import { evidenceOf } from '../verdicts/histories/evidence.js'
import { HistoryReader } from '../verdicts/histories/history-reader.js'
import { isRead } from '../verdicts/histories/signatures.js'
import { isOk, isRejectedCas, succeededAfter } from '../verdicts/histories/streams.js'
import { RecoveryWait } from './recovery-wait.js'

const pollMs = 20
/** The wait for recovery polls less often, because each poll reads the whole history. */
const recoveryPollMs = 250
const stderrMax = 2_000

export class ClientRunner {
  readonly #client: PlanClient
  readonly #context: RecoveryContext
  readonly #history: HistoryReader
  readonly #closeStdin = new AbortController()
  readonly #kill = new AbortController()
  /** The ids of the active faults that will need a `stop` mark. */
  readonly #lasting = new Set<string>()
  /** The client's pod and that pod's node, as a fault names its targets. */
  #hosts: readonly (string | undefined)[] = []
  /** The step that killed one of them. */
  #killedBy: string | undefined
  #stderr = ''
  #state: 'new' | 'running' | 'ended' = 'new'
  /** Why the history is incomplete. */
  #problem: string | undefined

  constructor(client: PlanClient, context: RecoveryContext) {
    this.#client = client
    this.#context = context
    this.#history = new HistoryReader(client.model, () => context.cluster.clock.monotonic())
  }

  /** Resolves with whether the client works, so that the faults may start. */
  async start(): Promise<boolean> {
    this.#state = 'running'
    void this.#run()
    const { operations, model } = this.#history
    const hasWritten = (): boolean => operations.some((one) => isOk(one) && !isRead(model, one.input))
    if (!(await this.#waitFor(hasWritten)))
      this.#giveUp(`had no successful ${operations.some(isOk) ? 'write' : 'operation'} within ${this.#timeout()}, before any fault`)
    return this.#state === 'running' && !this.#kill.signal.aborted
  }

  /** Marks the run's faults and phases in the history. */
  observe(event: ChaosEvent): void {
    if (event.type === 'injected' && event.actors.length > 0) {
      const { id, step, fault, actors } = event
      this.#history.mark({ f: 'start', value: step, id })
      if (faultCatalog[fault.type].lasts || isOperation(fault)) this.#lasting.add(id)
      const kills = faultCatalog[fault.type].kills !== 'nothing'
      if (kills && actors.some((target) => this.#hosts.includes(target))) this.#killedBy ??= step
    }
    if (event.type === 'healed' && this.#lasting.delete(event.id)) this.#history.mark({ f: 'stop', value: event.step, id: event.id })
    if (event.type === 'phase' && event.phase === 'healed') this.#history.mark({ f: 'healed' })
  }

  /**
   * Waits up to `limitMs` for the client to recover. With an `excuse`, one that does not is inconclusive instead of failed. Resolves with
   * whether it works.
   */
  async awaitRecovery(mark: 'settled' | 'observed', limitMs: number, excuse: string | undefined): Promise<boolean> {
    this.#history.mark({ f: mark })
    const line = this.#history.lines.length
    const wait = new RecoveryWait(this.#history, line)
    const isOver = await this.#waitFor(() => wait.isOver(), limitMs, recoveryPollMs)
    if (!isOver && !this.#context.signal.aborted) this.#history.mark({ f: 'timeout', value: excuse })
    const works = succeededAfter(this.#history.operations, line) && (isOver || evidenceOf(this.#history).failures.length === 0)
    return works && this.#state === 'running' && !this.#kill.signal.aborted
  }

  /** Returns the number of the client's errors, which the observation period watches for changes. */
  signs(): Signs {
    const errors = this.#history.operations.filter((one) => one.end !== undefined && !isOk(one) && !isRejectedCas(one))
    return [[`an error of client "${this.#client.name}"`, String(errors.length)]]
  }

  /** Returns the client's operations as samples for the report, timed by the arrival of their lines. */
  source(): Source {
    const history = this.#history
    const settled = history.marked('settled')?.line ?? 0
    // An operation that the client's exit cut off has not failed.
    const counted = history.operations.filter(({ call, end }) => end !== undefined || (call < settled && !this.#killedBy))
    const samples = counted.map((operation) => {
      const { call, end = history.lines.length, input } = operation
      const kind = isRejectedCas(operation) ? 'rejected' : isRead(history.model, input) ? 'read' : 'write'
      return { atMs: history.timeOf(call), ms: history.timeOf(end) - history.timeOf(call), ok: isOk(operation), kind, line: call } as const
    })
    return { source: clientSource(this.#client.name), samples }
  }

  /** Ends the client, checks its history and adds to the findings. Resolves with undefined if it was never started. */
  async finish(): Promise<ClientResult | undefined> {
    if (this.#state === 'new') return undefined
    const { cluster, findings, signal } = this.#context
    this.#closeStdin.abort()
    const hasEnded = await this.#waitFor(() => this.#state === 'ended')
    if (!hasEnded) this.#giveUp(`did not exit within ${this.#timeout()} after its stdin was closed`)
    const pause = (): Promise<boolean> => sleep(cluster.clock, 0).then(() => !signal.aborted)
    const cause = this.#killedBy ? ` (step "${this.#killedBy}" hit the client's own pod)` : ''
    this.#history.mark({ f: 'end', value: this.#problem ? this.#problem + cause : this.#history.problem })
    const { result, failures, obligations } = await assessHistory(this.#history, { pause })
    const { name } = this.#client
    const named = (line: string): string => `client "${name}": ${line}`
    const topic = { kind: 'client', subject: name } as const
    for (const { symptom, message } of failures) findings.failures.push({ ...topic, symptom: named(symptom), message: named(message) })
    for (const one of obligations)
      findings.obligations.push({ ...one, ...topic, unmet: named(one.unmet), ...(one.met && { met: named(one.met) }) })
    const history = this.#history.lines.map((line) => `${line}\n`).join('')
    return { name, ...result, history, ...(this.#stderr ? { stderr: this.#stderr } : {}) }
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
      const host = pod && (await findPod(cluster, pod))
      if (host) this.#hosts = [`${host.metadata.namespace}/${host.metadata.name}`, host.spec?.nodeName]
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
  async #waitFor(condition: () => boolean, limitMs = this.#client.timeoutMs, everyMs = pollMs): Promise<boolean> {
    const { cluster, meter, signal } = this.#context
    const deadline = new Deadline(meter, limitMs)
    while (this.#state !== 'ended' && !this.#kill.signal.aborted && !condition()) {
      if (signal.aborted || deadline.isOver()) return false
      await sleep(cluster.clock, everyMs)
    }
    return true
  }
}
