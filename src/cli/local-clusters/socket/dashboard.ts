/** The methods behind `troupe dashboard`. A cluster has at most one such dashboard. */
import { CodedError } from '../../../base/errors.js'
import type { Dashboard } from '../../../library/dashboard.js'
import type { Cluster } from '../../../library/index.js'

type DashboardAddress = {
  readonly url: string
  readonly port: number
  readonly singleUseUrl: string
}

export type DashboardMethods = {
  'dashboard.start'(fields: { readonly port?: number }): Promise<DashboardAddress>
  'dashboard.stop'(): Promise<void>
}

export function dashboardMethods(cluster: Cluster): DashboardMethods {
  let current: Promise<Dashboard> | undefined
  return {
    async 'dashboard.start'({ port }) {
      current ??= import('../../../library/dashboard.js').then(({ startDashboard }) => startDashboard(cluster, { port }))
      const dashboard = await current.catch((error: unknown) => {
        current = undefined
        throw error
      })
      if (port && port !== dashboard.port)
        throw new CodedError('InvalidOption', `The dashboard already runs on port ${dashboard.port}. Stop it first with --stop`)
      return { url: dashboard.url, port: dashboard.port, singleUseUrl: dashboard.singleUseUrl() }
    },
    async 'dashboard.stop'() {
      const stopping = current
      current = undefined
      await (await stopping)?.close()
    },
  }
}
