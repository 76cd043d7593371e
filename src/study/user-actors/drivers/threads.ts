/** Runs a system with one worker thread per actor. The scenario and the supervisors run on the calling thread. */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { codeOf, messageOf } from '../../../base/errors.js'
import type { LogRecord } from '../../../base/log.js'
import { type Assessment, unmeasured } from '../../../base/obligations.js'
import { rejectionScope } from '../../../base/platform/rejection-scope.js'
import { createSystemClock } from '../../../base/platform/system-clock.js'
import { createRandom } from '../../../base/random.js'
import { type Crash, createCrashWatch, givingUpOf } from '../../../cluster/sim/crash-watch.js'
import { assessRun } from '../../../cluster/sim/tally.js'
import { createSupervisor, type SupervisionEvent } from '../../../kernel/supervision/supervisor.js'
import { createThreadHost } from '../../../kernel/thread/host.js'
import type { TraceRecorder } from '../../../kernel/trace/recorder.js'
import { scenarioName, supervisor as supervisorOf, supervisorSpec } from '../definition.js'
import { runScenario } from '../scenario.js'
import type { SystemDefinition } from '../types.js'
import type { ThreadConfig } from './load.js'

const threadEntry = new URL('./thread-entry.js', import.meta.url)
const describer = new URL('../../../kernel/trace/describe.js', import.meta.url)

export interface ThreadRun {
  readonly file: string
  readonly seed: string
  readonly originMs: number
  readonly recorder: TraceRecorder | undefined
  readonly signal: AbortSignal | undefined
  readonly onLog: (record: LogRecord) => void
}

export interface ThreadOutcome extends Assessment {
  /** Why the run failed. Undefined if it passed. */
  readonly failure: string | undefined
  readonly value: unknown
  readonly crashes: readonly Crash[]
  readonly warnings: readonly string[]
  readonly unchecked: readonly string[]
}

/** Settles after every thread has ended. */
export async function runThreads(
  definition: SystemDefinition,
  { file, seed, originMs, recorder, signal, onLog }: ThreadRun,
): Promise<ThreadOutcome> {
  const config: ThreadConfig = { file, storageDirectory: await mkdtemp(join(tmpdir(), 'troupe-actors-')) }
  const launch = { entry: 'user', config }
  const clock = createSystemClock()
  const host = createThreadHost({ entryOf: () => threadEntry, seed, watchdog: {}, heapMiBDefault: 512, onLog })
  const watch = createCrashWatch(definition.expectedCrashes)
  const warnings = new Set<string>()
  const obligations = (['invariants', 'eventually', 'sometimes', 'faults'] as const)
    .filter((option) => Object.keys(definition[option] ?? {}).length > 0)
    .map((option) =>
      unmeasured(`\`${option}\` applies only to a simulation, which can stop every actor between two events. Use simulate() or check()`),
    )
  let failure: string | undefined
  let isOver = false
  let end = (): void => {}
  const onEvent = (event: SupervisionEvent): void => {
    // Actors stop one after another, which can crash those that still call them.
    if (isOver) return
    const gaveUp = givingUpOf(event)
    if (gaveUp) warnings.add(gaveUp)
    failure = event.type === 'ended' && event.reason ? watch.exited(event.name, event.reason) : undefined
    isOver = failure !== undefined
    if (isOver) end()
  }
  const spec = supervisorSpec('troupe', supervisorOf({}), launch)
  const supervisor = createSupervisor(spec, { host, clock, random: createRandom(seed), onEvent })
  const mark = (kind: 'fault' | 'violation', actor: string, detail: string) =>
    recorder?.mark(kind, performance.timeOrigin + performance.now() - originMs, actor, detail)
  if (recorder) host.record({ describer, originMs, sink: recorder.stage })
  let guest: { leave(): Promise<void> } | undefined
  let value: unknown
  // The scenario's own timers do not keep the process alive while every actor is down.
  const keepAlive = clock.every(60_000, () => {})
  try {
    await supervisor.start()
    signal?.throwIfAborted()
    value = await new Promise((resolve, reject) => {
      end = () => resolve(undefined)
      signal?.addEventListener('abort', end)
      runScenario(definition, {
        seed,
        launch,
        supervisor,
        faults: host,
        rejectionScope,
        join: async (name, behaviour) => void (guest = await host.join(name, behaviour)),
        recordFault: (actor, detail) => mark('fault', actor, detail),
        warn: (text) => void warnings.add(text),
        onUnchecked: (reason) => void obligations.push(unmeasured(reason)),
        onMeasured: (obligation) => void obligations.push(obligation),
      }).then(resolve, reject)
    })
  } catch (error) {
    if (codeOf(error) !== 'Violated') throw error
    failure ??= messageOf(error)
  } finally {
    isOver = true
    signal?.removeEventListener('abort', end)
    await guest?.leave()
    // After leave(), which flushes the scenario's last messages.
    if (failure !== undefined) mark('violation', scenarioName, failure)
    await supervisor.stop()
    await host.close()
    keepAlive.cancel()
    await rm(config.storageDirectory, { recursive: true, force: true })
  }
  const ran = { measured: 1, met: 'the assertions of the scenario and its actors', unmet: 'The scenario did not run' }
  const { unchecked = [], ...assessment } = assessRun(failure, [ran, ...obligations])
  return {
    ...assessment,
    failure,
    value: failure === undefined ? value : undefined,
    crashes: watch.crashes(),
    warnings: [...warnings],
    unchecked,
  }
}
