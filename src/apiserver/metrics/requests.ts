/** What is counted about requests, under kube-apiserver's names. It is on every request's path: labels are put into words once for each kind of request. */
import type { Counter, Histogram, Labels, Metrics } from '../../telemetry/metrics.js'
import type { RequestInfo } from '../pipeline/router.js'

export interface Observed {
  readonly status: number
  readonly elapsedMs: number
  /** How much of it was spent waiting for a turn and for webhooks. */
  readonly waitedMs: number
  readonly dryRun: boolean
  /** Of the body, where the answer came whole. */
  readonly bytes?: number | undefined
}

export interface RequestMetrics {
  /** `info` is absent for a request whose path could not be read. */
  observe(info: RequestInfo | undefined, observed: Observed): void
  /** A watch that has begun. */
  follow(info: RequestInfo): FollowedWatch
}

export interface FollowedWatch {
  sent(events: number): void
  ended(): void
}

/** Requests of one kind: the same verb on the same resource and scope. */
interface Series {
  readonly codes: Map<number, ReturnType<Counter['series']>>
  readonly seconds: Pick<Histogram, 'observe'>
  /** Without what was waited for. */
  ownSeconds?: Pick<Histogram, 'observe'>
  bytes?: Pick<Histogram, 'observe'>
  /** Watches that go on. */
  watches: number
}

/** Upper bounds: seconds of a request, bytes of an answer. */
const ownSecondsBuckets = [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60]
const secondsBuckets = [0.005, 0.025, ...ownSecondsBuckets]
const bytesBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9]

/** `removal`: the release that will not have a deprecated resource any more, '' when none is named; undefined for what is not deprecated. */
export function createRequestMetrics(
  metrics: Metrics,
  removal: (info: RequestInfo) => string | undefined = () => undefined,
): RequestMetrics {
  const requests = metrics.counter('apiserver_request_total', 'Counter of apiserver requests.')
  const seconds = metrics.histogram('apiserver_request_duration_seconds', 'Response latency distribution in seconds.', secondsBuckets)
  const ownSeconds = metrics.histogram(
    'apiserver_request_sli_duration_seconds',
    'Response latency distribution in seconds, without the time that webhooks and the queue of priority and fairness took.',
    ownSecondsBuckets,
  )
  const sizes = metrics.histogram('apiserver_response_sizes', 'Response size distribution in bytes.', bytesBuckets)
  const longRunning = metrics.gauge('apiserver_longrunning_requests', 'Number of active long-running requests.')
  const events = metrics.counter('apiserver_watch_events_total', 'Number of events sent in watches.')
  const deprecated = metrics.gauge('apiserver_requested_deprecated_apis', 'Gauge of deprecated APIs that have been requested.')

  const all = new Map<string, Series>()
  const seriesOf = (info: RequestInfo | undefined, dryRun: boolean): Series => {
    const key =
      info?.type === 'resource'
        ? `${info.verb} ${info.group}/${info.version}/${info.resource}/${info.subresource} ${scopeOf(info)}${dryRun ? ' dry' : ''}`
        : `${info?.verb ?? ''} path`
    let series = all.get(key)
    if (!series) {
      all.set(key, (series = { codes: new Map(), seconds: seconds.series(labelsOf(info, dryRun)), watches: 0 }))
      if (info?.type === 'resource') noteDeprecated(info)
    }
    return series
  }
  const noteDeprecated = (info: RequestInfo): void => {
    const release = removal(info)
    if (release !== undefined) deprecated.set(1, { ...resourceOf(info), subresource: info.subresource, removed_release: release })
  }
  return {
    observe(info, { status, elapsedMs, waitedMs, dryRun, bytes }) {
      const series = seriesOf(info, dryRun)
      let code = series.codes.get(status)
      if (!code) series.codes.set(status, (code = requests.series({ ...labelsOf(info, dryRun), code: String(status) })))
      code.add()
      series.seconds.observe(elapsedMs / 1000)
      // What is told without a word about dry runs is not about them.
      if (dryRun) return
      series.ownSeconds ??= ownSeconds.series(labelsOf(info))
      series.ownSeconds.observe((elapsedMs - waitedMs) / 1000)
      if (bytes === undefined) return
      series.bytes ??= sizes.series(labelsOf(info))
      series.bytes.observe(bytes)
    },
    follow(info) {
      const series = seriesOf(info, false)
      const labels = labelsOf(info)
      const told = events.series(resourceOf(info))
      longRunning.set(++series.watches, labels)
      return {
        sent: (count) => told.add(count),
        ended: () => longRunning.set(--series.watches, labels),
      }
    },
  }
}

function scopeOf({ name, namespace }: RequestInfo): string {
  return name !== '' ? 'resource' : namespace !== '' ? 'namespace' : 'cluster'
}

function resourceOf({ group, version, resource }: RequestInfo): Labels {
  return { group, version, resource }
}

const verbs: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT' }

/** What every family tells of a request; whether it was a dry run only the two oldest. */
function labelsOf(info: RequestInfo | undefined, dryRun?: boolean): Labels {
  const common = { component: 'apiserver', ...(dryRun === undefined ? {} : { dry_run: dryRun ? 'All' : '' }) }
  if (info?.type !== 'resource')
    return { ...common, group: '', resource: '', scope: '', subresource: '', verb: (info?.verb ?? '').toUpperCase(), version: '' }
  const verb = verbs[info.verb] ?? info.verb.toUpperCase()
  return { ...common, ...resourceOf(info), scope: scopeOf(info), subresource: info.subresource, verb }
}
