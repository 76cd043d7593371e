/** Smaller workloads of the tour. */

import { daemonSets, pods, statefulSets } from '../../../../kubernetes/client/resources.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { budget, budgets, namespace, pod } from './objects.js'

/** Creates a StatefulSet with one replica, deletes the pod, and waits for its replacement. */
export async function runStatefulSet({ client, until }: ScenarioContext): Promise<void> {
  const labels = { app: 'db' }
  await client.create(statefulSets, {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db', namespace },
    spec: { replicas: 1, serviceName: 'db', selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod('db').spec } },
  })
  let before: string | undefined
  const running = () =>
    until('db-0 runs', async () => {
      const { metadata, status } = await client.get(pods, 'db-0', { namespace })
      if (status?.phase !== 'Running' || metadata.uid === before) return false
      before = metadata.uid
      return true
    })
  await running()
  await client.delete(pods, 'db-0', { namespace })
  await running()
}

/** Creates a DaemonSet and waits for a ready pod on each node. */
export async function runDaemonSet({ client, until }: ScenarioContext, nodes: number): Promise<void> {
  const labels = { app: 'agent' }
  await client.create(daemonSets, {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'agent', namespace },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod('agent').spec } },
  })
  await until('the agents run', async () => ((await client.get(daemonSets, 'agent', { namespace })).status?.numberReady ?? 0) >= nodes)
}

/** Creates a PodDisruptionBudget and waits until it allows an eviction. */
export async function createBudget({ client, until }: ScenarioContext): Promise<void> {
  await client.create(budgets, budget)
  const allowed = async () => (await client.get(budgets, budget.metadata.name, { namespace })).status?.disruptionsAllowed ?? 0
  await until('the budget allows a disruption', async () => (await allowed()) > 0)
}
