/** Tasks for the workload and Service controllers. */
import * as api from '../../../../kubernetes/client/resources.js'
import { longAgo, template, type User } from './user.js'

const selecting = (app: string) => ({ selector: { matchLabels: { app } }, template: template(app) })

async function autoscaledDeployment(user: User): Promise<void> {
  await user.create(api.deployments, 'web', { spec: selecting('web') })
  await user.create(api.services, 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
  await user.create(api.podDisruptionBudgets, 'web', { spec: { maxUnavailable: 1, selector: selecting('web').selector } })
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
  await user.create(api.horizontalPodAutoscalers, 'web', { spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 2 } })
  await user.expect(api.deployments, 'web', 'has 2 available pods', ({ status }) => status?.availableReplicas === 2)
  await user.expect(api.endpoints, 'web', 'has 2 addresses', ({ subsets }) => subsets?.[0]?.addresses?.length === 2)
  await user.expectList(
    api.endpointSlices,
    'kubernetes.io/service-name=web',
    '2 endpoints',
    (slices) => slices.flatMap(({ endpoints }) => endpoints ?? []).length === 2,
  )
  await user.expect(api.podDisruptionBudgets, 'web', 'allows 1 disruption', ({ status }) => status?.disruptionsAllowed === 1)
}

async function mirroredEndpoints(user: User): Promise<void> {
  await user.create(api.services, 'external', { spec: { ports: [{ port: 80 }] } })
  await user.create(api.endpoints, 'external', { subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }] })
  await user.expectList(api.endpointSlices, 'kubernetes.io/service-name=external', 'one slice', ({ length }) => length === 1)
}

async function statefulSetRollout(user: User): Promise<void> {
  await user.create(api.statefulSets, 'db', { spec: selecting('db') })
  await user.expect(api.statefulSets, 'db', 'is ready', ({ status }) => status?.readyReplicas === 1)
  await user.patch(api.statefulSets, 'db', { spec: { template: { metadata: { labels: { version: '2' } } } } })
  await user.expect(api.pods, 'db-0', 'is replaced', ({ metadata }) => metadata.labels?.['version'] === '2')
}

async function daemonSet(user: User): Promise<void> {
  await user.create(api.daemonSets, 'agent', { spec: selecting('agent') })
  await user.expect(api.daemonSets, 'agent', 'is ready', ({ status }) => status?.numberReady && !status.numberUnavailable)
}

async function cascadingDeletion(user: User): Promise<void> {
  // Without the finalizer, deleting a ReplicationController orphans its pods.
  await user.create(
    api.replicationControllers,
    'legacy',
    { spec: { template: template('legacy') } },
    { finalizers: ['foregroundDeletion'] },
  )
  await user.expect(api.replicationControllers, 'legacy', 'has a pod', ({ status }) => status?.replicas === 1)
  await user.delete(api.replicationControllers, 'legacy')
  await user.expectGone(api.replicationControllers, 'legacy')
  await user.expectList(api.pods, 'app=legacy', 'none left', ({ length }) => length === 0)
}

async function expiringCronJob(user: User): Promise<void> {
  const pod = template('yearly', { restartPolicy: 'Never', containers: [{ name: 'once', image: 'busybox:1', command: ['true'] }] })
  const jobTemplate = { metadata: pod.metadata, spec: { ttlSecondsAfterFinished: 1, template: pod } }
  await user.create(api.cronJobs, 'yearly', { spec: { schedule: '@yearly', jobTemplate } })
  // This makes the last New Year a missed start, which runs at once.
  await user.patch(api.cronJobs, 'yearly', { status: { lastScheduleTime: longAgo } }, { subresource: 'status' })
  await user.expect(api.cronJobs, 'yearly', 'has started a Job', ({ status }) => status?.lastScheduleTime !== longAgo)
  // A skewed Job controller can date the completion in the future, and the TTL counts from there.
  await user.expectList(api.jobs, 'app=yearly', 'none left', (jobs) =>
    jobs.every(({ status }) => Date.parse(status?.completionTime ?? '') > user.sim.context.clock.now()),
  )
}

async function suspendedJob(user: User): Promise<void> {
  const pod = template('paused', { restartPolicy: 'Never', schedulingGates: [{ name: 'example.com/hold' }] })
  await user.create(api.jobs, 'paused', { spec: { completionMode: 'Indexed', completions: 2, parallelism: 2, template: pod } })
  await user.expect(api.jobs, 'paused', 'has 2 pods', ({ status }) => status?.active === 2)
  await user.patch(api.jobs, 'paused', { spec: { suspend: true } })
  await user.expectList(api.pods, 'app=paused', 'none left', ({ length }) => length === 0)
  await user.expect(
    api.jobs,
    'paused',
    'has no failures',
    ({ status }) => !status?.active && !status?.failed && !status?.uncountedTerminatedPods?.failed,
  )
}

export const workloadTasks = [
  autoscaledDeployment,
  mirroredEndpoints,
  statefulSetRollout,
  daemonSet,
  cascadingDeletion,
  expiringCronJob,
  suspendedJob,
]
