/** Runs a system with one worker thread per actor. The scenario and the supervisors run on the calling thread. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { createRandom } from '../../base/random.js'
import { createSupervisor } from '../../kernel/supervision/supervisor.js'
import { createThreadHost } from '../../kernel/thread/host.js'
import { createSystemClock, rejectionScope } from '../../kernel/thread/platform.js'
import type { TraceRecorder } from '../../trace/recorder.js'
import { scenarioName, supervisor as supervisorOf, supervisorSpec } from '../definition.js'
import { runScenario } from '../scenario.js'
import type { SystemDefinition } from '../types.js'
import type { ThreadConfig } from './load.js'

const threadEntry = new URL('./thread-entry.js', import.meta.url)
const describer = new URL('../../trace/describe.js', import.meta.url)

export interface ThreadRun {
  readonly file: string
  readonly seed: string
  readonly epochMs: number
  readonly recorder: TraceRecorder | undefined
  readonly signal: AbortSignal | undefined
  readonly onLog: (record: LogRecord) => void
}

/** Settles like the scenario, after every thread has ended. */
export async function runThreads(
  definition: SystemDefinition,
  { file, seed, epochMs, recorder, signal, onLog }: ThreadRun,
): Promise<unknown> {
  const config: ThreadConfig = { file, storageDirectory: await mkdtemp(join(tmpdir(), 'troupe-actors-')) }
  const launch = { entry: 'user', config }
  const clock = createSystemClock()
  const host = createThreadHost({ entryOf: () => threadEntry, seed, watchdog: {}, heapMiBDefault: 512, onLog })
  const supervisor = createSupervisor(supervisorSpec('troupe', supervisorOf({}), launch), { host, clock, random: createRandom(seed) })
  const mark = (kind: 'fault' | 'violation', actor: string, detail: string) =>
    recorder?.mark(kind, performance.timeOrigin + performance.now() - epochMs, actor, detail)
  if (recorder) host.record({ describer, epochMs, sink: recorder.stage })
  let guest: { leave(): Promise<void> } | undefined
  let abort = (): void => {}
  let failure: string | undefined
  // The scenario's own timers do not keep the process alive while every actor is down.
  const keepAlive = clock.every(60_000, () => {})
  try {
    await supervisor.start()
    signal?.throwIfAborted()
    return await new Promise((resolve, reject) => {
      abort = () => reject(signal?.reason)
      signal?.addEventListener('abort', abort)
      runScenario(definition, {
        seed,
        launch,
        supervisor,
        faults: host,
        rejectionScope,
        join: async (name, behaviour) => void (guest = await host.join(name, behaviour)),
        recordFault: (actor, detail) => mark('fault', actor, detail),
      }).then(resolve, reject)
    })
  } catch (error) {
    failure = messageOf(error)
    throw error
  } finally {
    signal?.removeEventListener('abort', abort)
    await guest?.leave()
    // After leave(), which flushes the scenario's last messages.
    if (failure !== undefined) mark('violation', scenarioName, failure)
    await supervisor.stop()
    await host.close()
    keepAlive.cancel()
    await rm(config.storageDirectory, { recursive: true, force: true })
  }
}
