/** Counts and times API requests under the metric names of client-go's REST client (component-base/metrics/prometheus/restclient). */
import type { Counter, Histogram } from '../../base/metrics.js'
import type { Context } from '../../kernel/context.js'
import type { Transport } from './transport.js'

/** `status` is undefined if there was no response. `startedAt` is a time on the steady clock. */
type ObserveRequest = (method: string, status: number | undefined, startedAt: number) => void

const secondsBuckets = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60]
/** One status code of each class is reported from the start with a count of zero, so that a graph of errors shows 0 instead of no data. */
const initialCodes = ['200', '304', '404', '500']
const host = 'apiserver'

function createRequestObserver({ metrics, steadyClock }: Context): ObserveRequest {
  const requests = (): Counter => metrics.counter('rest_client_requests_total', 'Requests to the API server, by status code and method.')
  const durations = (): Histogram =>
    metrics.histogram('rest_client_request_duration_seconds', 'Latency of requests to the API server, by verb.', secondsBuckets)
  metrics.onCollect('rest client', () => {
    for (const code of initialCodes) requests().add(0, { code, host, method: 'GET' })
    for (const verb of ['GET', 'POST']) durations().series({ host, verb })
  })
  const byMethod = new Map<string, { seconds: Pick<Histogram, 'observe'>; codes: Map<number | undefined, ReturnType<Counter['series']>> }>()
  return (method, status, startedAt) => {
    let series = byMethod.get(method)
    if (!series) byMethod.set(method, (series = { seconds: durations().series({ host, verb: method }), codes: new Map() }))
    let code = series.codes.get(status)
    if (!code) series.codes.set(status, (code = requests().series({ code: String(status ?? '<error>'), host, method })))
    code.add()
    series.seconds.observe((steadyClock.monotonic() - startedAt) / 1000)
  }
}

/**
 * Wraps a transport so that it records metrics. A stream is counted when its headers arrive. The original promises are returned, so that
 * recording does not change the order of events.
 */
export function withRequestMetrics(transport: Transport, context: Context): Transport {
  const observe = createRequestObserver(context)
  function observed<T extends { readonly status: number }>(method: string, send: () => Promise<T>): Promise<T> {
    const startedAt = context.steadyClock.monotonic()
    const response = send()
    response.then(
      ({ status }) => observe(method, status, startedAt),
      () => observe(method, undefined, startedAt),
    )
    return response
  }
  return {
    request: (request, options) => observed(request.method, () => transport.request(request, options)),
    open: (request, options) => observed(request.method, () => transport.open(request, options)),
  }
}
