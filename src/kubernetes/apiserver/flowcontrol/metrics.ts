/** API Priority and Fairness metrics, with kube-apiserver's names. */
import type { Histogram, Metrics } from '../../../base/metrics.js'
import type { Level } from './level.js'

const seconds = [0.0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30]

/** The series of one FlowSchema at one priority level. */
export interface FlowSeries {
  /** The request waits for a seat, until it is dispatched or refused. */
  arrived(): void
  /** `waitedSeconds` is omitted for an exempt level, which has no queue. */
  dispatched(waitedSeconds?: number): void
  refused(waitedSeconds: number, reason: string): void
  executed(elapsedSeconds: number): void
}

export interface FlowMetrics {
  of(level: string, schema: string, type: 'regular' | 'watch'): FlowSeries
  gauge(levels: Iterable<Level>): void
}

/** The requests of one FlowSchema at one priority level, now. */
interface Load {
  readonly labels: { readonly priority_level: string; readonly flow_schema: string }
  waiting: number
  executing: number
}

export function createFlowMetrics(metrics: Metrics): FlowMetrics {
  const prefix = 'apiserver_flowcontrol_'
  const dispatched = metrics.counter(
    `${prefix}dispatched_requests_total`,
    'Number of requests executed by API Priority and Fairness subsystem',
  )
  const rejected = metrics.counter(`${prefix}rejected_requests_total`, 'Number of requests rejected by API Priority and Fairness subsystem')
  const wait = metrics.histogram(`${prefix}request_wait_duration_seconds`, 'Length of time a request spent waiting in its queue', seconds)
  const execution = metrics.histogram(
    `${prefix}request_execution_seconds`,
    'Duration of initial stage (for a WATCH) or any (for a non-WATCH) stage of request execution in the API Priority and Fairness subsystem',
    seconds,
  )
  const gauges = {
    waiting: metrics.gauge(
      `${prefix}current_inqueue_requests`,
      'Number of requests currently pending in queues of the API Priority and Fairness subsystem',
    ),
    executing: metrics.gauge(
      `${prefix}current_executing_requests`,
      'Number of requests in initial (for a WATCH) or any (for a non-WATCH) execution stage',
    ),
    seats: metrics.gauge(`${prefix}current_executing_seats`, 'Concurrency (number of seats) occupied by the currently executing requests'),
    nominal: metrics.gauge(`${prefix}nominal_limit_seats`, 'Nominal number of execution seats configured for each priority level'),
    lower: metrics.gauge(
      `${prefix}lower_limit_seats`,
      'Configured lower bound on number of execution seats available to each priority level',
    ),
    upper: metrics.gauge(
      `${prefix}upper_limit_seats`,
      'Configured upper bound on number of execution seats available to each priority level',
    ),
    current: metrics.gauge(`${prefix}current_limit_seats`, 'current derived number of execution seats available to each priority level'),
  }
  const known = new Map<string, FlowSeries>()
  const loads = new Map<string, Load>()
  const loadOf = (level: string, schema: string): Load => {
    const key = `${level} ${schema}`
    const load = loads.get(key) ?? { labels: { priority_level: level, flow_schema: schema }, waiting: 0, executing: 0 }
    loads.set(key, load)
    return load
  }
  const seriesOf = (load: Load, type: string): FlowSeries => {
    const { labels } = load
    const dispatches = dispatched.series(labels)
    let waits: Pick<Histogram, 'observe'> | undefined
    const executions = execution.series({ ...labels, type })
    return {
      arrived: () => void load.waiting++,
      dispatched(waited) {
        load.waiting--
        load.executing++
        dispatches.add()
        if (waited === undefined) return
        waits ??= wait.series({ ...labels, execute: 'true' })
        waits.observe(waited)
      },
      refused(waited, reason) {
        load.waiting--
        rejected.add(1, { ...labels, reason })
        wait.observe(waited, { ...labels, execute: 'false' })
      },
      executed(elapsed) {
        load.executing--
        executions.observe(elapsed)
      },
    }
  }
  return {
    of(level, schema, type) {
      const key = `${level} ${schema} ${type}`
      let series = known.get(key)
      if (!series) known.set(key, (series = seriesOf(loadOf(level, schema), type)))
      return series
    },
    gauge(levels) {
      for (const { labels, waiting, executing } of loads.values()) {
        gauges.waiting.set(waiting, labels)
        gauges.executing.set(executing, labels)
        gauges.seats.set(executing, labels)
      }
      for (const { name, isExempt, set, limits } of levels) {
        if (isExempt) continue
        const labels = { priority_level: name }
        gauges.nominal.set(limits.nominal, labels)
        gauges.lower.set(limits.min, labels)
        gauges.upper.set(limits.max, labels)
        gauges.current.set(set.limit, labels)
      }
    },
  }
}
