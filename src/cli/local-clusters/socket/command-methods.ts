/**
 * What commands need and a Cluster has no method for. These are called like the control API's methods, but only the socket serves them:
 * they return paths, command lines and secrets of the cluster's machine.
 */
import type { JoinedNode } from '../../../cluster/join/types.js'
import type { NodeShellOptions } from '../../../cluster/threads/drivers/node-shell.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { Cluster, Unstructured } from '../../../library/index.js'
import { dashboardMethods } from './dashboard.js'
import { statusOf } from './status.js'

interface Redeployment {
  readonly objects: Unstructured[]
  readonly timeoutMs: number
  readonly isPatient: boolean
  readonly plan: Plan
}

export type CommandMethods = ReturnType<typeof processMethods> & ReturnType<typeof controlPlaneMethods>

export const processMethods = (target: Cluster | JoinedNode, startedAt: number) => ({
  'process.status': () => statusOf(target, startedAt),
})

export const controlPlaneMethods = (cluster: Cluster) => ({
  ...dashboardMethods(cluster),
  /** Resolves with a warning, if there is one. */
  async 'chaos.redeploy'({ objects, ...options }: Redeployment, signal: AbortSignal) {
    const { redeploy } = await import('../../../finders/chaos/deploy.js')
    return redeploy(cluster, objects, { ...options, signal })
  },
  async 'nodes.shell'({ node, ...options }: NodeShellOptions & { readonly node: string }) {
    const { prepareNodeShell } = await import('../../../cluster/threads/drivers/node-shell.js')
    return prepareNodeShell(cluster, node, options)
  },
  async 'secrets.values'() {
    const { secretEntriesOf } = await import('../../../cluster/threads/drivers/diagnostics.js')
    return secretEntriesOf(cluster)
  },
})
