/** Tests schedule arithmetic, and the behaviour of the CronJob and TTL controllers that the workload tests do not cover. */
import t from 'tap'
import { parseSchedule } from '../../../src/kubernetes/api/meta/cron.js'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { CronJob } from '../../../src/kubernetes/api/types/batch-v1.js'
import { cronJobs, events, jobs } from '../../../src/kubernetes/client/resources.js'
import { mostRecentSchedule, nextStartMs } from '../../../src/kubernetes/controllers/cronjob/schedule.js'
import { zonedTime } from '../../../src/kubernetes/controllers/cronjob/zoned-time.js'
import { withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'
const at = (text: string) => Date.parse(text)

t.test('computes the next time of a schedule', async (t) => {
  // The first rows are from robfig/cron's test table.
  const table: [schedule: string, from: string, next: string | undefined, zone?: string][] = [
    ['0/15 * * * *', '2012-07-09T14:45:00Z', '2012-07-09T15:00:00Z'],
    ['20-35/15 * * * *', '2012-07-09T15:45:00Z', '2012-07-09T16:20:00Z'],
    ['20-35/15 * * * *', '2012-07-09T23:46:00Z', '2012-07-10T00:20:00Z'],
    ['0 0 29 Feb ?', '2012-07-09T23:35:00Z', '2016-02-29T00:00:00Z'],
    ['0 0 * Feb Mon', '2012-07-09T23:35:00Z', '2013-02-04T00:00:00Z'],
    ['0 0 31 2 *', '2012-07-09T23:35:00Z', undefined],
    ['0 0 13 * 5', '2026-02-01T00:00:00Z', '2026-02-06T00:00:00Z'],
    ['*/2 * * * *', '2026-01-01T00:02:00Z', '2026-01-01T00:04:00Z'],
    ['@daily', '2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z'],
    ['@weekly', '2026-01-01T00:00:00Z', '2026-01-04T00:00:00Z'],
    ['@every 1h30m', '2026-01-01T00:00:00Z', '2026-01-01T01:30:00Z'],
    ['0 9 * * *', '2026-07-01T00:00:00Z', '2026-07-01T07:00:00Z', 'Europe/Berlin'],
    ['0 9 * * *', '2026-01-01T00:00:00Z', '2026-01-01T08:00:00Z', 'Europe/Berlin'],
    ['TZ=Asia/Tokyo 0 9 * * *', '2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z', 'Europe/Berlin'],
    // In New York, 02:30 does not exist on 8 March, and 01:30 occurs twice on 1 November.
    ['30 2 * * *', '2026-03-07T12:00:00Z', '2026-03-09T06:30:00Z', 'America/New_York'],
    ['30 1 * * *', '2026-11-01T05:30:00Z', '2026-11-01T06:30:00Z', 'America/New_York'],
    // There was no midnight in São Paulo on 4 November 2018.
    ['0 1 * * *', '2018-11-03T12:00:00Z', '2018-11-04T03:00:00Z', 'America/Sao_Paulo'],
  ]
  for (const [schedule, from, next, zone] of table) {
    const found = parseSchedule(schedule, zone).next(at(from))
    t.equal(found === undefined ? undefined : formatTime(found), next, `${schedule} from ${from}`)
  }
  t.equal(zonedTime(at('2026-07-01T10:00:00Z'), 'Europe/Berlin'), '2026-07-01T12:00:00+02:00')
  t.equal(zonedTime(at('2026-07-01T10:00:00Z'), 'America/St_Johns'), '2026-07-01T07:30:00-02:30')
})

t.test('finds the most recent scheduled time', async (t) => {
  const cronJob = (last: string, more: Partial<CronJob['spec']> = {}): CronJob => ({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'c', creationTimestamp: last },
    spec: { schedule: '0 * * * *', jobTemplate: {}, ...more },
  })
  const schedule = parseSchedule('0 * * * *')
  const due = (one: CronJob, now: string) => {
    const { at: time, isManyMissed } = mostRecentSchedule(one, schedule, at(now))
    return [time === undefined ? undefined : formatTime(time), isManyMissed]
  }
  t.same(due(cronJob('2026-01-01T10:10:00Z'), '2026-01-01T10:59:59Z'), [undefined, false])
  t.same(due(cronJob('2026-01-01T10:10:00Z'), '2026-01-01T11:00:00Z'), ['2026-01-01T11:00:00Z', false])
  t.same(
    due(cronJob('2026-01-01T10:10:00Z'), '2026-01-01T15:30:00Z'),
    ['2026-01-01T15:00:00Z', false],
    'the latest of several missed times',
  )
  t.same(due(cronJob('2026-01-01T10:10:00Z'), '2026-01-09T15:30:00Z'), ['2026-01-09T15:00:00Z', true], 'too many missed times')
  t.same(due(cronJob('2026-01-01T10:10:00Z', { startingDeadlineSeconds: 60 }), '2026-01-01T15:30:00Z'), [undefined, false])
  t.throws(() => mostRecentSchedule(cronJob('2026-01-01T10:10:00Z'), parseSchedule('0 0 31 2 *'), at('2026-01-01T15:30:00Z')))
  t.equal(nextStartMs(cronJob('2026-01-01T10:10:00Z'), schedule, at('2026-01-01T10:50:00Z')), 600_100)
})

t.test('finished Jobs are kept up to the history limit, or until their TTL expires', async (t) => {
  const controllers = ['cronjob-controller', 'job-controller', 'ttl-after-finished-controller'] as const
  await withWorkload({ controllers, fate: () => 'succeeded' }, async ({ client, until, pause }) => {
    const spec = { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } } }
    await client.create(cronJobs, {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'c', namespace },
      spec: {
        schedule: '* * * * *',
        timeZone: 'Europe/Berlin',
        successfulJobsHistoryLimit: 2,
        jobTemplate: { metadata: { labels: { a: 'b' } }, spec },
      },
    })
    await pause(5 * 60_000)
    await until('two are left, and none runs', async () => {
      const { status } = await client.get(cronJobs, 'c', { namespace })
      return !status?.active?.length && (await client.list(jobs, { namespace })).items.length === 2
    })
    const { items } = await client.list(jobs, { namespace })
    t.match(items[0]?.metadata, {
      labels: { a: 'b' },
      annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': /^2026-01-01T01:0\d:00\+01:00$/ },
      ownerReferences: [{ kind: 'CronJob', name: 'c', controller: true }],
    })
    const { status } = await client.get(cronJobs, 'c', { namespace })
    t.ok(status?.lastSuccessfulTime && status.lastScheduleTime)
    const reasons = (await client.list(events, { namespace })).items.map(({ reason }) => reason)
    for (const reason of ['SuccessfulCreate', 'SawCompletedJob', 'SuccessfulDelete']) t.ok(reasons.includes(reason), reason)
    await client.patch(cronJobs, 'c', 'merge', { spec: { suspend: true } }, { namespace })

    await client.create(jobs, {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'brief', namespace },
      spec: { ...spec, ttlSecondsAfterFinished: 60 },
    })
    const isComplete = async () =>
      ((await client.get(jobs, 'brief', { namespace })).status?.conditions ?? []).some(({ type }) => type === 'Complete')
    await until('it is complete', isComplete)
    await pause(50_000)
    t.ok(await isComplete(), 'the Job exists before its TTL expires')
    // Foreground deletion needs the garbage collector, which is not running, so only check the deletion timestamp.
    await until(
      'the Job is being deleted',
      async () => (await client.get(jobs, 'brief', { namespace })).metadata.deletionTimestamp !== undefined,
      20_000,
    )
  })
})
