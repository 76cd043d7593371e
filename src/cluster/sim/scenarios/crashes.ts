/**
 * The default scenario of `troupe sim`. It creates a Deployment and crashes the store leader, the API server and a kubelet. All pods must
 * end up running. The cluster must then keep serving while one replica stays broken.
 */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { TreeNode } from '../../../kernel/supervision/supervisor.js'
import type { Deployment } from '../../../kubernetes/api/types/apps-v1.js'
import { deployments, pods } from '../../../kubernetes/client/resources.js'
import type { ScenarioContext } from '../scenario-context.js'
import { clusterMustServe } from './liveness/cluster.js'
import { pickMinority } from './liveness/minority.js'
import type { Scenario } from './scenario.js'

function workers(node: TreeNode): readonly TreeNode[] {
  return node.type === 'worker' ? [node] : node.children.flatMap(workers)
}

const replicasWanted = 6

export const crashes: Scenario = {
  name: 'crashes',
  description: 'creates a Deployment, then crashes the store leader, the API server and a kubelet',
  topology: 'cluster',
  takesNoPlan: true,
  // The replica that stays broken may have a full or failing disk.
  expectedCrashes: [{ code: 'DiskFull' }, { code: 'DiskFailed' }],
  async run(sim, { seed }) {
    await crashesUnderDeployment(sim)
    await clusterMustServe(sim, await pickMinority(sim, seed), 'web')
  },
}

async function crashesUnderDeployment({ context, client, supervisor, kill, leader, until }: ScenarioContext): Promise<void> {
  const web: Deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      replicas: replicasWanted,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'web', image: 'busybox', command: ['sleep', 'infinity'] }] },
      },
    },
  }
  const pause = () => sleep(context.clock, context.random.between(0, 400))
  await until('the Deployment exists', async () => {
    // A create may have succeeded even though its response was lost.
    const found = await client.get(deployments, 'web', { namespace: 'default' }).catch(() => undefined)
    return (found ?? (await client.create(deployments, web))) !== undefined
  })
  await pause()
  kill(await leader())
  await pause()
  kill('apiserver')
  await pause()
  kill(`kubelet-node-${context.random.between(1, 3)}`)
  await until('all actors have recovered', async () => {
    const restarts = workers(supervisor.tree()).map((worker) => (worker.state === 'running' ? worker.restarts : Number.NaN))
    return restarts.reduce((sum, count) => sum + count, 0) === 3
  })
  await until('all pods run', async () => {
    const { items } = await client.list(pods, { namespace: 'default' })
    const running = items.filter(
      ({ status, metadata }) =>
        status?.phase === 'Running' &&
        !metadata.deletionTimestamp &&
        status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
    )
    if (items.length === replicasWanted && running.length === replicasWanted) return true
    throw new CodedError(
      'NotYet',
      items
        .map(
          ({ metadata, spec, status }) =>
            `${metadata.name} ${spec?.nodeName ?? '-'} ${status?.phase ?? '-'} ready=${status?.conditions?.find(({ type }) => type === 'Ready')?.status ?? '-'}`,
        )
        .join(', ') || 'no pods',
    )
  })
  await until('the deployment is complete', async () => {
    const { status } = await client.get(deployments, 'web', { namespace: 'default' })
    return status?.availableReplicas === replicasWanted
  })
}
