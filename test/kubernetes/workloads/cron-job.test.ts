/** Conformance tests for CronJobs. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { CronJob } from '../../../src/kubernetes/api/types/batch-v1.js'
import { cronJobs, jobs } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { checkCollection, namespace } from './common.js'

const controllers = ['cronjob-controller', 'job-controller'] as const
const labels = { app: 'cron' }
const minuteMs = 60_000

const cronJob = (concurrencyPolicy: string, more: Partial<CronJob['spec']> = {}): CronJob => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'concurrent', namespace, labels },
  spec: {
    schedule: '*/1 * * * ?',
    concurrencyPolicy,
    jobTemplate: { spec: { template: { spec: { restartPolicy: 'OnFailure', containers: [{ name: 'c', image: 'busybox:1' }] } } } },
    ...more,
  },
})
const activeOf = async ({ client }: WorkloadHarness) => (await client.get(cronJobs, 'concurrent', { namespace })).status?.active ?? []
const jobNames = async ({ client }: WorkloadHarness) =>
  (await client.list(jobs, { namespace })).items.map(({ metadata }) => metadata.name).sort()

t.test('CronJob AllowConcurrent', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(cronJobs, cronJob('Allow'))
    await workload.until('two jobs run', async () => (await activeOf(workload)).length === 2)
    const minute = Math.floor(workload.context.clock.now() / minuteMs)
    t.same(await jobNames(workload), [`concurrent-${minute - 1}`, `concurrent-${minute}`], 'Jobs are named after their scheduled minute')
  })
})

t.test('CronJob ForbidConcurrent', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(cronJobs, cronJob('Forbid'))
    await workload.until('a job runs', async () => (await activeOf(workload)).length === 1)
    const [before] = await jobNames(workload)
    await workload.pause(3 * minuteMs)
    t.same(await jobNames(workload), [before], 'no second Job is started')
    t.equal((await activeOf(workload)).length, 1)
  })
})

t.test('CronJob ReplaceConcurrent', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(cronJobs, cronJob('Replace'))
    await workload.until('a job runs', async () => (await activeOf(workload)).length === 1)
    const [before] = await activeOf(workload)
    await workload.until('a newer one replaces it', async () => {
      const [now, ...others] = await activeOf(workload)
      return others.length === 0 && now !== undefined && now.name !== before?.name
    })
    t.ok(true)
  })
})

t.test('CronJob Suspend', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(cronJobs, cronJob('Allow', { suspend: true }))
    await workload.pause(5 * minuteMs)
    t.same(await jobNames(workload), [])
  })
})

t.test('CronJob API Operations', async (t) => {
  await withWorkload({ controllers: [] }, async (workload) => {
    const { client } = workload
    const { resourceVersion } = await client.list(cronJobs, { namespace })
    const seen: string[] = []
    const events = await client.watch(cronJobs, { namespace, resourceVersion })
    workload.context.spawn('watch', async () => {
      for await (const { type } of events) seen.push(type)
    })
    for (const name of ['a', 'b', 'c']) await client.create(cronJobs, { ...cronJob('Allow'), metadata: { name, namespace, labels } })
    const patched = await client.patch(cronJobs, 'a', 'merge', { metadata: { annotations: { patched: 'true' } } }, { namespace })
    t.equal(patched.metadata.annotations?.['patched'], 'true')
    const updated = await client.update(cronJobs, { ...patched, metadata: { ...patched.metadata, annotations: { updated: 'true' } } })
    t.same(updated.metadata.annotations, { updated: 'true' })
    await client.updateStatus(cronJobs, { ...updated, status: { lastScheduleTime: '2026-01-01T00:00:00Z' } })
    const status = await client.get(cronJobs, 'a', { namespace, subresource: 'status' })
    t.equal(status.status?.lastScheduleTime, '2026-01-01T00:00:00Z')
    const patch = { status: { lastSuccessfulTime: '2026-01-01T00:01:00Z' } }
    t.match((await client.patch(cronJobs, 'a', 'merge', patch, { namespace, subresource: 'status' })).status, patch.status)
    await client.delete(cronJobs, 'a', { namespace })
    await checkCollection(t, workload, cronJobs, 'app=cron', 2)
    await workload.until('all of it was seen', async () => seen.filter((type) => type === 'DELETED').length === 3)
    t.same(seen.slice(0, 5), ['ADDED', 'ADDED', 'ADDED', 'MODIFIED', 'MODIFIED'])
  })
})
