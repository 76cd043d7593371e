/**
 * Serves the metrics and health checks of the scheduler, the controllers, the proxies, DNS and the store, which have no listeners of their
 * own. A request arrives at a metrics port of the pod network (node/network/drivers/), or through a proxy subresource. A request to a
 * metrics port never reaches the Kubernetes API, and is not counted in the API server's own metrics.
 */

import { messageOf } from '../../../base/errors.js'
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { createMetrics, type MetricsSnapshot, metricsContentType, renderSnapshot } from '../../../base/metrics.js'
import type { Component, MetricsPort } from '../../../base/pod-route.js'
import type { Context } from '../../../kernel/context.js'
import { type GroupMetricsProtocol, scrape, scrapeTimeoutMs } from '../../../kernel/scrape.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import { serviceUnavailable } from '../../api/meta/status.js'
import type { HttpResponse } from '../../http/listener.js'
import type { Authorizer } from '../authz/authorizer.js'
import { authorizeOrForbid } from '../authz/forbidden.js'
import { nodeWithAddress } from '../kubelets/node-address.js'
import type { User } from '../pipeline/request.js'
import { withCurrentPolicy } from '../pipeline/stale-refusals.js'
import { type HealthCheck, healthMetrics, isHealthPath, serveHealth } from '../routes/health.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { setBuildInfo } from './gauges.js'

interface ComponentOptions {
  readonly context: Context
  readonly lookup: Lookup
  readonly authorizer: Authorizer
  readonly kubernetesVersion: KubernetesVersion
}

export interface ComponentTarget {
  readonly component: Component
  readonly actor: string
}

export interface ComponentRequest {
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  /** Called only for a path that needs a permission. Rejects with ApiError 401. */
  user(): Promise<User>
}

/** These need authentication and authorization. The other components' ports are open to anyone, as upstream. */
const protectedComponents: readonly Component[] = ['scheduler', 'controllers']
const openPaths: readonly string[] = ['/healthz', '/livez', '/readyz']
const actors = { scheduler: 'scheduler', controllers: 'activator', dns: 'dns' } as const

const whole = (status: number, type: string, body: string): HttpResponse => ({
  type: 'whole',
  status,
  headers: { 'content-type': type },
  body,
})

/** `node` matters only for the proxy, and `ordinal` only for the store. */
export function componentTarget(component: Component, node: string, ordinal = 1): ComponentTarget {
  return { component, actor: component === 'proxy' ? `proxy-${node}` : component === 'store' ? `store-${ordinal}` : actors[component] }
}

export class Components {
  readonly #options: ComponentOptions

  constructor(options: ComponentOptions) {
    this.#options = options
  }

  /** Throws ApiError 503 for the proxy of an unknown node. */
  targetOf({ component, number }: MetricsPort): ComponentTarget {
    if (component !== 'proxy') return componentTarget(component, '', number)
    return componentTarget(component, nodeWithAddress(this.#options.lookup, `172.30.0.${number}`).metadata.name)
  }

  /** Whether the node's actors run in this process. */
  isLocal(node: string): boolean {
    return this.#options.context.running().some(({ name }) => name === `kubelet-${node}` || name === `proxy-${node}`)
  }

  /** Rejects with ApiError 401, 403, or 503 if the component does not respond. */
  async serve(target: ComponentTarget, request: ComponentRequest): Promise<HttpResponse> {
    const { lookup, authorizer } = this.#options
    const { path, query } = request
    if (protectedComponents.includes(target.component) && !openPaths.includes(path)) {
      const user = await request.user()
      await withCurrentPolicy(lookup, () => authorizeOrForbid(authorizer, { user, verb: request.method.toLowerCase(), path }))
    }
    if (path === '/metrics') return whole(200, metricsContentType, this.#buildInfo(target) + renderSnapshot(await this.#metrics(target)))
    if (path === '/metrics/slis') return whole(200, metricsContentType, await healthMetrics(this.#checks(target)))
    if (path === '/health' && target.component === 'store') return this.#storeHealth(target)
    const health = isHealthPath(path) ? await serveHealth(path, query, this.#checks(target)) : undefined
    if (health?.type === 'bytes') return { type: 'whole', status: health.code, headers: { ...health.headers }, body: health.body }
    return whole(404, 'text/plain; charset=utf-8', '404 page not found\n')
  }

  /**
   * Returns the scheduler's metrics and the controllers' work queue metrics, which the API server adds to its own /metrics. A component
   * that does not respond is left out.
   */
  async schedulerAndQueues(): Promise<MetricsSnapshot> {
    const series = (component: Component, prefix: string): Promise<MetricsSnapshot> =>
      this.#metrics(componentTarget(component, '')).then(
        (all) => all.filter(({ name }) => name.startsWith(prefix)),
        () => [],
      )
    return (await Promise.all([series('scheduler', 'scheduler_'), series('controllers', 'workqueue_')])).flat()
  }

  async #metrics({ component, actor }: ComponentTarget): Promise<MetricsSnapshot> {
    const { context } = this.#options
    try {
      if (component !== 'controllers') return (await scrape(context, actor)).metrics
      return await context.actor<GroupMetricsProtocol>(actor).call('metrics', {}, { timeoutMs: 2 * scrapeTimeoutMs })
    } catch (error) {
      throw serviceUnavailable(messageOf(error))
    }
  }

  #buildInfo({ component }: ComponentTarget): string {
    if (component === 'dns' || component === 'store') return ''
    const metrics = createMetrics()
    setBuildInfo(metrics, this.#options.kubernetesVersion)
    return metrics.text()
  }

  #checks({ component, actor }: ComponentTarget): HealthCheck[] {
    const { context } = this.#options
    const ping: HealthCheck = { name: 'ping', of: ['healthz', 'livez', 'readyz'], check: async () => void (await scrape(context, actor)) }
    return component === 'store' ? [ping, { name: 'leader', of: ['healthz', 'readyz'], check: () => this.#checkLeader(actor) }] : [ping]
  }

  async #checkLeader(replica: string): Promise<void> {
    const { leader } = await this.#options.context.actor<StoreProtocol>(replica).call('status', {}, { timeoutMs: scrapeTimeoutMs })
    if (leader === 0) throw new Error('RAFT NO LEADER')
  }

  /** Serves a store replica's /health in etcd's format. */
  #storeHealth({ actor }: ComponentTarget): Promise<HttpResponse> {
    return this.#checkLeader(actor).then(
      () => whole(200, 'application/json', JSON.stringify({ health: 'true', reason: '' })),
      (error: unknown) => whole(503, 'application/json', JSON.stringify({ health: 'false', reason: messageOf(error) })),
    )
  }
}
