/** The routes behind `troupe dashboard`. A cluster has at most one such dashboard. */
import { json } from 'node:stream/consumers'
import { CodedError } from '../../../base/errors.js'
import type { Dashboard } from '../../../library/dashboard.js'
import type { Cluster } from '../../../library/index.js'
import type { Routes } from './handler.js'

export interface DashboardAddress {
  readonly url: string
  readonly port: number
  readonly singleUseUrl: string
}

export function dashboardRoutes(cluster: Cluster): Routes {
  let current: Promise<Dashboard> | undefined
  return {
    async 'POST /control/dashboard-start'({ request }): Promise<DashboardAddress> {
      const { port } = (await json(request)) as { port?: number }
      current ??= import('../../../library/dashboard.js').then(({ startDashboard }) => startDashboard(cluster, { port }))
      const dashboard = await current.catch((error: unknown) => {
        current = undefined
        throw error
      })
      if (port && port !== dashboard.port)
        throw new CodedError('InvalidOption', `The dashboard already runs on port ${dashboard.port}. Stop it first with --stop`)
      return { url: dashboard.url, port: dashboard.port, singleUseUrl: dashboard.singleUseUrl() }
    },
    async 'POST /control/dashboard-stop'(): Promise<object> {
      const stopping = current
      current = undefined
      await (await stopping)?.close()
      return {}
    },
  }
}
