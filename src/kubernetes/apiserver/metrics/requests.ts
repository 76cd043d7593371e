/** Request metrics, with kube-apiserver's names. This is on the hot path, so series are cached per verb, resource and scope. */
import type { Counter, Histogram, Labels, Metrics } from '../../../base/metrics.js'
import type { RequestInfo } from '../pipeline/router.js'

interface Observed {
  readonly status: number
  readonly elapsedMs: number
  /** The part of `elapsedMs` spent in a queue or waiting for webhooks. */
  readonly waitedMs: number
  readonly dryRun: boolean
  /** The size of the response body, unless it was streamed. */
  readonly bytes?: number | undefined
}

export interface RequestMetrics {
  /** `info` is undefined if the request's path could not be parsed. */
  observe(info: RequestInfo | undefined, observed: Observed): void
  /** Starts tracking a watch. */
  follow(info: RequestInfo): FollowedWatch
}

export interface FollowedWatch {
  sent(events: number): void
  ended(): void
}

/** The series of one verb, resource and scope. */
interface Series {
  readonly info: RequestInfo | undefined
  readonly codes: Map<number, ReturnType<Counter['series']>>
  readonly seconds: Pick<Histogram, 'observe'>
  /** The SLI latency, which excludes waits. */
  ownSeconds?: Pick<Histogram, 'observe'>
  bytes?: Pick<Histogram, 'observe'>
  /** The number of open watches. */
  watches: number
}

/** Histogram buckets, in seconds and bytes. */
const sliSecondsBuckets = [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60]
const secondsBuckets = [0.005, 0.025, ...sliSecondsBuckets]
const bytesBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9]

/** What the metrics need to know about a request's resource. */
interface Resources {
  /** The release that removes a deprecated resource, '' if none is set, or undefined if it is not deprecated. */
  removal(info: RequestInfo): string | undefined
  /** False after its CRD was deleted, and for a resource that never existed. */
  isServed(info: RequestInfo): boolean
}

/** Series are pruned before each scrape, and whenever their number has doubled from at least this. */
const prunedSeriesMin = 1_000

export function createRequestMetrics(metrics: Metrics, { removal, isServed }: Resources): RequestMetrics {
  const requests = metrics.counter('apiserver_request_total', 'Counter of apiserver requests.')
  const seconds = metrics.histogram('apiserver_request_duration_seconds', 'Response latency distribution in seconds.', secondsBuckets)
  const sliSeconds = metrics.histogram(
    'apiserver_request_sli_duration_seconds',
    'Response latency distribution in seconds, without the time that webhooks and the queue of priority and fairness took.',
    sliSecondsBuckets,
  )
  const sizes = metrics.histogram('apiserver_response_sizes', 'Response size distribution in bytes.', bytesBuckets)
  const longRunning = metrics.gauge('apiserver_longrunning_requests', 'Number of active long-running requests.')
  const events = metrics.counter('apiserver_watch_events_total', 'Number of events sent in watches.')
  const deprecated = metrics.gauge('apiserver_requested_deprecated_apis', 'Gauge of deprecated APIs that have been requested.')

  const all = new Map<string, Series>()
  let pruneAt = prunedSeriesMin
  /** Forgets the resources that are not served, once their watches have ended. */
  const prune = (): void => {
    const idOf = (info: RequestInfo): string => `${info.group}/${info.version}/${info.resource}`
    const watched = new Set([...all.values()].flatMap(({ info, watches }) => (info && watches > 0 ? idOf(info) : [])))
    const gone: Labels[] = []
    for (const [key, { info }] of all) {
      if (info?.type !== 'resource' || isServed(info) || watched.has(idOf(info))) continue
      gone.push(resourceOf(info))
      all.delete(key)
    }
    if (gone.length > 0) metrics.forget(gone)
    pruneAt = Math.max(prunedSeriesMin, 2 * all.size)
  }
  metrics.onCollect('requests', prune)
  const seriesOf = (info: RequestInfo | undefined, dryRun: boolean): Series => {
    const key =
      info?.type === 'resource'
        ? `${info.verb} ${info.group}/${info.version}/${info.resource}/${info.subresource} ${scopeOf(info)}${dryRun ? ' dry' : ''}`
        : `${info?.verb ?? ''} path`
    let series = all.get(key)
    if (!series) {
      if (all.size >= pruneAt) prune()
      all.set(key, (series = { info, codes: new Map(), seconds: seconds.series(labelsOf(info, dryRun)), watches: 0 }))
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
      // The remaining metrics have no dry_run label, so they exclude dry runs.
      if (dryRun) return
      series.ownSeconds ??= sliSeconds.series(labelsOf(info))
      series.ownSeconds.observe((elapsedMs - waitedMs) / 1000)
      if (bytes === undefined) return
      series.bytes ??= sizes.series(labelsOf(info))
      series.bytes.observe(bytes)
    },
    follow(info) {
      const series = seriesOf(info, false)
      const labels = labelsOf(info)
      const sentEvents = events.series(resourceOf(info))
      longRunning.set(++series.watches, labels)
      return {
        sent: (count) => sentEvents.add(count),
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

/** The labels common to all request metrics. Only the request counter and the duration histogram have dry_run. */
function labelsOf(info: RequestInfo | undefined, dryRun?: boolean): Labels {
  const common = { component: 'apiserver', ...(dryRun === undefined ? {} : { dry_run: dryRun ? 'All' : '' }) }
  if (info?.type !== 'resource')
    return { ...common, group: '', resource: '', scope: '', subresource: '', verb: (info?.verb ?? '').toUpperCase(), version: '' }
  const verb = verbs[info.verb] ?? info.verb.toUpperCase()
  return { ...common, ...resourceOf(info), scope: scopeOf(info), subresource: info.subresource, verb }
}
