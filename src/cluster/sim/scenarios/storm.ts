/**
 * Runs a busy cluster under random faults. A Deployment is created, scaled, rolled out and scaled again, a Job runs, a Service selects the
 * pods, and a client keeps writing ConfigMaps. After the faults, the cluster must reach the desired state. The Kubernetes invariants are
 * checked on every change in the store. Finally, it must keep serving while one replica stays broken.
 */

import { sleep } from '../../../base/clock.js'
import type { Deployment } from '../../../kubernetes/api/types/apps-v1.js'
import type { Service } from '../../../kubernetes/api/types/core-v1.js'
import { deployments, jobs, services } from '../../../kubernetes/client/resources.js'
import type { ScenarioContext } from '../scenario-context.js'
import { isDirected, runChecked } from './checkers.js'
import { clusterMustServe } from './liveness/cluster.js'
import { pickMinority } from './liveness/minority.js'
import type { Scenario } from './scenario.js'
import { job as batch } from './tour/objects.js'

const namespace = 'default'
const labels = { app: 'web' }
const faultsMs = 10_000

const web: Deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace },
  spec: {
    replicas: 3,
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { containers: [{ name: 'web', image: 'busybox:1', command: ['sleep', 'infinity'] }] },
    },
  },
}
const service: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace },
  spec: { selector: labels, ports: [{ port: 80 }] },
}

export const storm: Scenario = {
  name: 'storm',
  description: 'runs a Deployment, a Job and a Service under random faults; checks the Kubernetes invariants',
  topology: 'cluster',
  directed: true,
  run(sim, options) {
    const finish = async (): Promise<void> => {
      await converged(sim)
      if (!isDirected(options)) await clusterMustServe(sim, await pickMinority(sim, options.seed), 'web')
    }
    return runChecked(sim, options, { work, converged: finish, faultsMs, hasOwnFault: true, workload: { writers: 1, everyMs: 100 } })
  },
}

/** The workload. Each request is retried until it succeeds. */
async function work({ client, context, until }: ScenarioContext): Promise<void> {
  const pause = () => sleep(context.clock, context.random.between(200, 2_500))
  const made = (what: string, make: () => Promise<unknown>, get: () => Promise<unknown>) =>
    // A create may have succeeded even though its response was lost.
    until(what, async () => (await get().catch(() => undefined)) !== undefined || (await make()) !== undefined)
  const patched = (what: string, patch: object) =>
    until(what, async () => (await client.patch(deployments, 'web', 'strategic', patch, { namespace })) !== undefined)

  await made(
    'the Deployment is created',
    () => client.create(deployments, web),
    () => client.get(deployments, 'web', { namespace }),
  )
  await made(
    'the Service is created',
    () => client.create(services, service),
    () => client.get(services, 'web', { namespace }),
  )
  await pause()
  await patched('the Deployment is scaled', { spec: { replicas: 5 } })
  await made(
    'the Job is created',
    () => client.create(jobs, batch),
    () => client.get(jobs, 'batch', { namespace }),
  )
  await pause()
  await patched('the Deployment is rolled', { spec: { template: { spec: { containers: [{ name: 'web', image: 'busybox:2' }] } } } })
  await pause()
  await patched('the Deployment is scaled again', { spec: { replicas: 2 } })
}

async function converged({ client, until }: ScenarioContext): Promise<void> {
  await until('the Deployment is complete', async () => {
    const { status, metadata } = await client.get(deployments, 'web', { namespace })
    return (
      status?.observedGeneration === metadata.generation &&
      status?.replicas === 2 &&
      status.updatedReplicas === 2 &&
      status.availableReplicas === 2
    )
  })
  await until('the Job is complete', async () => {
    const { status } = await client.get(jobs, 'batch', { namespace })
    return status?.succeeded === 3 && (status.conditions ?? []).some(({ type, status: is }) => type === 'Complete' && is === 'True')
  })
}
