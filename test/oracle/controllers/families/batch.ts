/** Jobs and CronJobs. */
import type { Random } from '../../../../src/base/random.js'
import type { Loose } from '../../../kubernetes/apiserver/golden/replay.js'
import { runPod } from '../kubelet.js'
import type { Space } from '../space.js'
import {
  anyPolicy,
  create,
  edit,
  evict,
  exitPod,
  type Family,
  hurried,
  isRunning,
  onPod,
  refusal,
  remove,
  removeNewest,
  type Step,
  template,
} from '../steps.js'

/** Upstream's Job controller collects the changes of a second. */
const quietMs = 1_400

function jobSpec(random: Random): Loose {
  const isIndexed = random.chance(0.5)
  const isPerIndex = isIndexed && random.chance(0.5)
  const onExit = (action: string, code: number): object => ({ action, onExitCodes: { operator: 'In', values: [code] } })
  const rules = [
    onExit(isPerIndex ? 'FailIndex' : 'FailJob', 42),
    onExit('Ignore', 7),
    { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] },
  ]
  const completions = isIndexed || random.chance(0.7) ? random.between(2, 4) : undefined
  const successRule = random.pick([{ succeededIndexes: '0' }, { succeededCount: 2 }])
  return {
    completions,
    parallelism: isIndexed && random.chance(0.5) ? completions : random.between(1, 3),
    completionMode: isIndexed ? 'Indexed' : 'NonIndexed',
    ...(isPerIndex
      ? { backoffLimitPerIndex: random.below(2), maxFailedIndexes: random.pick([undefined, 1]) }
      : { backoffLimit: random.below(4) }),
    ...(random.chance(0.4) ? { podFailurePolicy: { rules } } : { podReplacementPolicy: random.pick([undefined, 'Failed']) }),
    ...(isIndexed && random.chance(0.3) && { successPolicy: { rules: [successRule] } }),
    ...(random.chance(0.15) && { suspend: true }),
    template: template({ restartPolicy: 'Never' }),
  }
}

/** The pod is first made unready long ago, so that its failure leaves no back-off to wait for. */
const disrupt = (random: Random, text: string, act: (space: Space, pod: Loose) => Promise<unknown>): Step =>
  onPod(random, text, (space, pod) => runPod(space, pod, false).then(() => act(space, pod)), isRunning)

/** A container of a pod whose restart policy is OnFailure fails, and runs again. */
const restart = (random: Random): Step =>
  onPod(random, 'restart', (space, pod) => runPod(space, pod, true, pod.status.containerStatuses[0].restartCount + 1), isRunning)

export const job: Family = {
  quietMs,
  generate(random) {
    const size = (): number => random.between(1, 4)
    const both = (count: number): object => ({ completions: count, parallelism: count })
    const spec = jobSpec(random)
    const restarts = !spec.podFailurePolicy && spec.backoffLimitPerIndex === undefined && random.chance(0.4)
    if (restarts) spec.template.spec.restartPolicy = 'OnFailure'
    return {
      first: [create('Job', 'a', { spec })],
      next: [
        () => (restarts ? restart(random) : exitPod(random, 0)),
        () => exitPod(random, 0),
        () => hurried(random, exitPod(random, random.pick([1, 7, 42]))),
        () => hurried(random, exitPod(random, 1)),
        () => hurried(random, edit('Job', { suspend: random.chance(0.5) })),
        () => edit('Job', random.pick([{ parallelism: size() - 1 }, both(size())])),
        () => hurried(random, disrupt(random, 'evict', evict)),
        () =>
          hurried(
            random,
            disrupt(random, 'delete', (space, { metadata }) => space.delete('Pod', metadata.name)),
          ),
        () =>
          random.pick([
            edit('Job', { activeDeadlineSeconds: 1 }),
            edit('Job', { ttlSecondsAfterFinished: 0 }),
            remove('Job', 'a', anyPolicy(random)),
            refusal(random, 'pods'),
          ]),
      ],
    }
  },
}

const hourMs = 3_600_000
const scheduleOf = (epochMs: number, hoursAgo: number): string => `0 ${new Date(epochMs - hoursAgo * hourMs).getUTCHours()} * * *`

/** Makes a daily schedule due without waiting: its time has passed today, and the CronJob last ran `days` ago. */
const becomeDue = (hoursAgo: number, days: number): Step => ({
  text: `become due ${hoursAgo} hours ago, after ${days} days`,
  async run(space) {
    const lastScheduleTime = new Date(space.plane.epochMs - days * 24 * hourMs).toISOString()
    await space.patch('CronJob', 'a', { spec: { schedule: scheduleOf(space.plane.epochMs, hoursAgo) } })
    await space.rest(quietMs)
    await space.patch('CronJob', 'a/status', { status: { lastScheduleTime } })
  },
})

export const cronJob: Family = {
  quietMs,
  generate(random, epochMs) {
    const policy = (): string => random.pick(['Allow', 'Forbid', 'Replace'])
    const limits = (): object => ({ successfulJobsHistoryLimit: random.below(3), failedJobsHistoryLimit: random.below(2) })
    const jobTemplate = { metadata: { labels: { from: 'a' } }, spec: { backoffLimit: 0, template: template({ restartPolicy: 'Never' }) } }
    let hoursAgo = 18
    const due = (): Step => becomeDue(hoursAgo--, random.pick([1, 3, 200]))
    const spec = { schedule: scheduleOf(epochMs, hoursAgo), timeZone: 'Etc/UTC', concurrencyPolicy: policy(), ...limits(), jobTemplate }
    return {
      first: [create('CronJob', 'a', { spec }), due()],
      next: [
        due,
        due,
        () => exitPod(random, 0),
        () => exitPod(random, random.below(2)),
        () => edit('CronJob', random.pick([{ suspend: random.chance(0.5) }, { startingDeadlineSeconds: random.pick([60, 100_000]) }])),
        () => edit('CronJob', random.pick([limits(), { concurrencyPolicy: policy() }])),
        () =>
          random.pick([removeNewest('Job', anyPolicy(random)), remove('CronJob', 'a', anyPolicy(random)), refusal(random, 'jobs.batch')]),
      ],
    }
  },
}
