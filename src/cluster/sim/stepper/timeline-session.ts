/** A session of the stepper on the simulator's timeline. */
import type { HostTraceEvent } from '../../../kernel/recording.js'
import type { TraceRecord } from '../../../kernel/trace/event.js'
import { createTraceRecorder, type TraceRecorder } from '../../../kernel/trace/recorder.js'
import { formatDeviations } from '../schedule/script.js'
import type { DrivenSimulation } from '../simulation.js'
import { summarizeEvent } from './event-summary.js'
import { runQuery, stateOf } from './inspect.js'
import type { Session } from './session.js'

/** Starts a run, which `drive` then advances. */
type Start = (environment: {
  readonly drive: (simulation: DrivenSimulation) => Promise<void>
  readonly trace: TraceRecorder
}) => Promise<unknown>

export function beginOnTimeline(start: Start): Promise<Session> {
  const records: TraceRecord[] = []
  const recordedAt: number[] = []
  let driven: DrivenSimulation | undefined
  const recorder = createTraceRecorder((record) => {
    records.push(record)
    recordedAt.push(driven?.timeline.events ?? 0)
  })
  let closed = false
  // The teardown of a closed session is not part of the trace.
  const trace: TraceRecorder = {
    stage: (event: HostTraceEvent) => (closed ? undefined : recorder.stage(event)),
    mark: (...mark) => (closed ? undefined : recorder.mark(...mark)),
    state: (...state) => (closed ? undefined : recorder.state(...state)),
  }
  return new Promise((resolve, reject) => {
    const running = start({
      trace,
      drive: (simulation) =>
        new Promise<void>((release) => {
          driven = simulation
          const close = async () => {
            closed = true
            release()
            await running
          }
          settle(simulation).then(() => resolve(sessionOf(simulation, { records, recordedAt }, recorder, close)), reject)
        }),
    })
    running.catch(reject)
  })
}

/** Drains the pending promise callbacks without running an event. */
async function settle({ timeline }: DrivenSimulation): Promise<void> {
  await timeline.run(() => true, { virtualMs: 0 })
}

function sessionOf(
  simulation: DrivenSimulation,
  trace: Pick<Session, 'records' | 'recordedAt'>,
  recorder: TraceRecorder,
  close: () => Promise<void>,
): Session {
  const { timeline } = simulation
  const virtualMs = Number.POSITIVE_INFINITY
  let isRecorded = false
  /** Records a failure in the trace as soon as the run ends. */
  const recordOutcome = (): void => {
    const over = simulation.over()
    if (!over || isRecorded) return
    isRecorded = true
    if (over.outcome === 'failed') recorder.mark('violation', timeline.clock.monotonic(), 'cluster', over.message)
  }
  const isOver = () => simulation.over() !== undefined
  const list: Session['list'] = () =>
    isOver() ? [] : timeline.upcoming().candidates.map((one, i) => summarizeEvent(one, i, simulation.host))
  return {
    ...trace,
    list,
    over: simulation.over,
    schedule: formatDeviations,
    actors: () => simulation.host.living().map(({ address }) => address.name),
    state: (name) => stateOf(simulation.host, name, list()),
    query: (query) => runQuery(simulation, query),
    get events() {
      return timeline.events
    },
    get at() {
      return timeline.clock.monotonic()
    },
    get decision() {
      return timeline.upcoming().decision
    },
    async step(choice) {
      const before = timeline.events
      await timeline.run(isOver, { virtualMs, events: 1, choice })
      recordOutcome()
      return timeline.events > before
    },
    async run(stop) {
      let label = ''
      let seen = timeline.events
      let stopped = false
      timeline.onNote = (_, noted, bytes) => {
        // A delivery is noted twice, the second time with its frame.
        if (!bytes) label = noted
      }
      const enough = () => {
        if (isOver()) return true
        if (timeline.events === seen) return false
        seen = timeline.events
        stopped = stop(label)
        return stopped
      }
      await timeline.run(enough, { virtualMs })
      delete timeline.onNote
      recordOutcome()
      return stopped
    },
    close,
  }
}
