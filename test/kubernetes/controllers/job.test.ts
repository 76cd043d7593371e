/** Tests the Job controller's plans, whole Jobs, and pod counting across a crash at any write. */

import t from 'tap'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { Job } from '../../../src/kubernetes/api/types/batch-v1.js'
import type { Transport } from '../../../src/kubernetes/client/transport.js'
import { jobController } from '../../../src/kubernetes/controllers/job/controller.js'
import { IndexSet } from '../../../src/kubernetes/controllers/job/intervals.js'
import { podFor } from '../../../src/kubernetes/controllers/job/pods.js'
import { planJob } from '../../../src/kubernetes/controllers/job/reconcile.js'
import { type ControllerHarness, createControllerHarness } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const now = 1_767_225_600_000
const job = (spec: Loose, more: Loose = {}): Job => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'work', namespace: 'default', uid: 'j', generation: 1, ...more.metadata },
  spec: {
    backoffLimit: 6,
    manualSelector: true,
    selector: { matchLabels: { job: 'work' } },
    template: { metadata: { labels: { job: 'work' } }, spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } },
    ...spec,
  },
  ...(more.status ? { status: more.status } : {}),
})
let uids = 0
const pod = (
  phase: string,
  { index, tracked = true, failures, exitCode, conditions, going, agoS = 100, uid = `p${uids++}` }: Loose = {},
): Loose => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: uid,
    namespace: 'default',
    uid,
    labels: { job: 'work' },
    ...(tracked ? { finalizers: ['batch.kubernetes.io/job-tracking'] } : {}),
    ...(going ? { deletionTimestamp: formatTime(now), deletionGracePeriodSeconds: 0 } : {}),
    annotations: {
      ...(index === undefined ? {} : { 'batch.kubernetes.io/job-completion-index': String(index) }),
      ...(failures === undefined ? {} : { 'batch.kubernetes.io/job-index-failure-count': String(failures) }),
    },
    ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'work', uid: 'j', controller: true }],
  },
  spec: { containers: [], nodeName: 'n' },
  status: {
    phase,
    ...(conditions ? { conditions } : {}),
    containerStatuses:
      phase === 'Failed' || phase === 'Succeeded'
        ? [
            {
              name: 'c',
              restartCount: 0,
              ready: false,
              image: '',
              imageID: '',
              state: { terminated: { exitCode: exitCode ?? (phase === 'Failed' ? 1 : 0), finishedAt: formatTime(now - agoS * 1000) } },
            },
          ]
        : [],
  },
})
const plan = (one: Job, pods: Loose[], record?: Loose) => planJob({ job: one, pods, record, now })
const conditionsOf = ({ status }: { status: Loose }) =>
  (status.conditions ?? []).filter(({ status: is }: Loose) => is === 'True').map(({ type, reason }: Loose) => `${type}:${reason}`)

t.test('parses and formats index intervals', (t) => {
  for (const [text, indexes] of [
    ['', []],
    ['1', [1]],
    ['1,2', [1, 2]],
    ['0-2', [0, 1, 2]],
    ['0-2,4,6,7', [0, 1, 2, 4, 6, 7]],
  ] as const) {
    const parsed = IndexSet.parse(text, 10)
    t.strictSame(
      [...Array(10).keys()].filter((index) => parsed.has(index)),
      indexes,
    )
    t.equal(String(IndexSet.empty.with(indexes)), text)
  }
  t.equal(String(IndexSet.parse('3-9', 5)), '3,4', 'indexes beyond the completions are dropped')
  t.end()
})

t.test('a Job completes although the clock was set back after its start', async (t) => {
  for (const offsetMs of [600_000, -600_000]) {
    const status = { startTime: formatTime(now + offsetMs), succeeded: 1, conditions: [{ type: 'SuccessCriteriaMet', status: 'True' }] }
    t.equal(plan(job({ completions: 1 }, { status }), []).status.completionTime, formatTime(now + Math.max(0, offsetMs)))
  }
})

t.test('creates the pods that parallelism and completions call for', (t) => {
  for (const [what, spec, pods, status, want] of [
    ['parallelism', { completions: 10, parallelism: 3 }, [], {}, 3],
    ['what is left to do', { completions: 5, parallelism: 3 }, [], { succeeded: 4 }, 1],
    ['active pods count', { completions: 5, parallelism: 3 }, [pod('Running')], {}, 2],
    ['none after a success without completions', { parallelism: 3 }, [pod('Succeeded')], {}, 0],
    ['none when suspended', { completions: 2, parallelism: 2, suspend: true }, [], {}, 0],
    [
      'a terminating pod is not replaced with podReplacementPolicy Failed',
      { completions: 2, parallelism: 2, podReplacementPolicy: 'Failed' },
      [pod('Running', { going: true })],
      {},
      1,
    ],
  ] as [string, Loose, Loose[], Loose, number][])
    t.equal(plan(job(spec, { status }), pods).create.length, want, what)
  t.equal(plan(job({ completions: 5, parallelism: 1 }), [pod('Running'), pod('Running')]).remove.length, 1, 'excess pods are deleted')
  const indexed = { completionMode: 'Indexed', completions: 4, parallelism: 4 }
  t.strictSame(plan(job(indexed, { status: { completedIndexes: '1' } }), [pod('Running', { index: 2 })]).create, [
    { index: 0 },
    { index: 3 },
  ])
  t.equal(
    plan(job(indexed), [pod('Running', { index: 2 }), pod('Running', { index: 2 }), pod('Running', { index: 7 })]).remove.length,
    2,
    'a duplicate and an out-of-range index are deleted',
  )
  t.end()
})

t.test('a failure delays new pods, with exponential backoff', (t) => {
  const one = job({ completions: 2, parallelism: 1 })
  const first = plan(one, [pod('Failed', { agoS: 4 })])
  t.equal(first.create.length, 0)
  t.equal(first.requeueAfterMs, 6000)
  t.equal(plan(one, [pod('Failed', { agoS: 4 })], { failures: 2, lastAt: now - 30_000 }).requeueAfterMs, 36_000)
  t.equal(plan(one, [pod('Failed', { agoS: 11 })]).create.length, 1)
  t.equal(plan(one, [pod('Failed', { agoS: 9 }), pod('Succeeded', { agoS: 2 })]).create.length, 1, 'a later success resets the backoff')
  t.end()
})

t.test('a Job finishes with the right condition and reason', (t) => {
  const policy = (action: string, rule: Loose) => ({ podFailurePolicy: { rules: [{ action, ...rule }] }, podReplacementPolicy: 'Failed' })
  const started = { startTime: formatTime(now - 100_000) }
  for (const [what, spec, pods, status, want] of [
    ['completions reached, pods not yet counted', { completions: 1 }, [pod('Succeeded')], {}, ['SuccessCriteriaMet:CompletionsReached']],
    [
      'completions reached and counted',
      { completions: 1 },
      [pod('Succeeded', { tracked: false })],
      { succeeded: 1 },
      ['SuccessCriteriaMet:CompletionsReached', 'Complete:CompletionsReached'],
    ],
    ['too many failures', { completions: 1, backoffLimit: 1 }, [pod('Failed'), pod('Failed')], {}, ['FailureTarget:BackoffLimitExceeded']],
    [
      'failures that were counted count',
      { completions: 1, backoffLimit: 1 },
      [],
      { failed: 2 },
      ['FailureTarget:BackoffLimitExceeded', 'Failed:BackoffLimitExceeded'],
    ],
    ['the deadline', { completions: 1, activeDeadlineSeconds: 99 }, [pod('Running')], started, ['FailureTarget:DeadlineExceeded']],
    ['not yet the deadline', { completions: 1, activeDeadlineSeconds: 101 }, [pod('Running')], started, []],
    [
      'a pod failure policy',
      { completions: 1, ...policy('FailJob', { onExitCodes: { operator: 'In', values: [42] } }) },
      [pod('Failed', { exitCode: 42 })],
      {},
      ['FailureTarget:PodFailurePolicy'],
    ],
    [
      'ignored failures',
      { completions: 1, backoffLimit: 0, ...policy('Ignore', { onPodConditions: [{ type: 'DisruptionTarget' }] }) },
      [pod('Failed', { conditions: [{ type: 'DisruptionTarget', status: 'True' }] })],
      {},
      [],
    ],
    [
      'success policy',
      { completionMode: 'Indexed', completions: 5, successPolicy: { rules: [{ succeededIndexes: '0-2', succeededCount: 2 }] } },
      [pod('Succeeded', { index: 2 }), pod('Running', { index: 3 })],
      { completedIndexes: '0' },
      ['SuccessCriteriaMet:SuccessPolicy'],
    ],
    [
      'all indexes done, some failed',
      { completionMode: 'Indexed', completions: 2, backoffLimit: 99, backoffLimitPerIndex: 0 },
      [pod('Failed', { index: 1, failures: 0 })],
      { completedIndexes: '0' },
      ['FailureTarget:FailedIndexes'],
    ],
    [
      'too many failed indexes',
      { completionMode: 'Indexed', completions: 9, backoffLimit: 99, backoffLimitPerIndex: 0, maxFailedIndexes: 0 },
      [pod('Failed', { index: 1, failures: 0 })],
      {},
      ['FailureTarget:MaxFailedIndexesExceeded'],
    ],
    ['suspended', { completions: 1, suspend: true }, [], {}, ['Suspended:JobSuspended']],
  ] as [string, Loose, Loose[], Loose, string[]][])
    t.strictSame(conditionsOf(plan(job(spec, { status }), pods)), want, what)
  const message = plan(job({ completions: 1, ...policy('FailJob', { onExitCodes: { operator: 'In', values: [42] } }) }), [
    pod('Failed', { exitCode: 42, uid: 'x' }),
  ]).status.conditions?.[0]?.message
  t.equal(message, 'Container c for pod default/x failed with exit code 42 matching FailJob rule at index 0')
  t.end()
})

t.test('an index retries up to backoffLimitPerIndex, and its failure count passes to the next pod', (t) => {
  const one = job({ completionMode: 'Indexed', completions: 2, parallelism: 2, backoffLimit: 99, backoffLimitPerIndex: 1 })
  const again = plan(one, [pod('Failed', { index: 0, failures: 0 }), pod('Running', { index: 1, failures: 0 })])
  t.strictSame(again.create, [{ index: 0, failures: 1, ignoredFailures: 0 }])
  t.strictSame(again.release, [], 'the failed pod keeps its finalizer until it is replaced')
  const replaced = plan(one, [pod('Failed', { index: 0, failures: 0 }), pod('Running', { index: 0, failures: 1 })])
  t.equal(replaced.release.length, 1)
  t.equal(plan(one, [pod('Failed', { index: 0, failures: 1 })]).status.failedIndexes, '0')
  t.end()
})

/** Finishes a Job's pods after a random delay. `outcomeOf` returns the phase of the n-th pod. */
function runPods(
  { api, clock, random }: ControllerHarness,
  outcomeOf: (ordinal: number, pod: Loose) => 'Succeeded' | 'Failed',
): { ended: Map<string, string> } {
  const own = random.fork('pods')
  const ended = new Map<string, string>()
  let ordinal = 0
  api.onChange(({ collection, type, object }) => {
    const one = object as Loose
    const key = `default/${one.metadata.name}`
    if (collection !== 'pods' || type === 'DELETED') return
    if (type === 'ADDED') {
      const phase = outcomeOf(ordinal++, one)
      clock.after(own.between(1, 30), async () => {
        const current = api.get('pods', key)
        if (!current || current.metadata.deletionTimestamp) return
        ended.set(current.metadata.uid, phase)
        await api.putStatus('pods', {
          ...current,
          status: {
            ...current.status,
            phase,
            containerStatuses: [
              { name: 'c', state: { terminated: { exitCode: phase === 'Failed' ? 1 : 0, finishedAt: formatTime(clock.now()) } } },
            ],
          },
        })
      })
    } else if (one.metadata.deletionTimestamp && !one.metadata.finalizers?.length) clock.after(5, () => api.remove('pods', key))
  })
  return { ended }
}
const stored = (harness: ControllerHarness): Loose => harness.api.get('jobs.batch', 'default/work')
const has = (harness: ControllerHarness, type: string) => () =>
  stored(harness)?.status?.conditions?.some((one: Loose) => one.type === type && one.status === 'True') ?? false

t.test('an Indexed Job runs to completion', async (t) => {
  const harness = createControllerHarness('indexed')
  runPods(harness, () => 'Succeeded')
  harness.start(jobController)
  await harness.api.put('jobs.batch', job({ completionMode: 'Indexed', completions: 5, parallelism: 2 }))
  await harness.until('complete', has(harness, 'Complete'))
  t.match(stored(harness).status, { succeeded: 5, completedIndexes: '0-4', completionTime: /Z$/, startTime: /Z$/ })
  const [first] = harness.api.all('pods')
  t.match(first.metadata.name, /^work-0-\w{5}$/)
  t.match(first.metadata.labels, { 'batch.kubernetes.io/job-completion-index': '0' })
  t.equal(first.spec.hostname, 'work-0')
  t.match(first.spec.containers[0].env, [{ name: 'JOB_COMPLETION_INDEX' }])
  t.notOk(
    harness.api.all('pods').some(({ metadata }: Loose) => metadata.finalizers?.length),
    'no pod keeps the tracking finalizer',
  )
  await harness.run(500)
  t.ok(harness.api.all('events').some(({ reason, message }: Loose) => reason === 'Completed' && message === 'Job completed'))
  harness.stop()
})

t.test('a Job that exceeds its backoff limit gets FailureTarget and then Failed', async (t) => {
  const harness = createControllerHarness('fails')
  runPods(harness, () => 'Failed')
  harness.start(jobController)
  await harness.api.put('jobs.batch', job({ completions: 3, parallelism: 1, backoffLimit: 1 }))
  await harness.until('failed', has(harness, 'Failed'))
  t.match(stored(harness).status, { failed: 2 })
  t.strictSame(conditionsOf(stored(harness)), ['FailureTarget:BackoffLimitExceeded', 'Failed:BackoffLimitExceeded'])
  harness.stop()
})

t.test('suspending deletes the pods, and resuming recreates them', async (t) => {
  const harness = createControllerHarness('suspend')
  harness.start(jobController)
  const put = (suspend: boolean) =>
    harness.api.put('jobs.batch', { ...(stored(harness) ?? job({})), spec: { ...job({ completions: 3, parallelism: 3 }).spec, suspend } })
  await put(false)
  await harness.until('3 pods', () => harness.api.all('pods').length === 3)
  await put(true)
  await harness.until('no pods', () => harness.api.all('pods').length === 0)
  await harness.until('suspended', has(harness, 'Suspended'))
  t.equal(stored(harness).status.startTime, undefined)
  await harness.run(1000)
  t.equal(stored(harness).status.failed ?? 0, 0, 'suspended pods are not failures')
  await put(false)
  await harness.until('3 pods again', () => harness.api.all('pods').length === 3)
  await harness.run(1000)
  t.ok(stored(harness).status.startTime)
  harness.stop()
})

t.test('pods of a deleted Job lose their finalizer', async () => {
  const harness = createControllerHarness('orphan')
  harness.start(jobController)
  await harness.api.put('jobs.batch', job({ completions: 2, parallelism: 2 }))
  await harness.until('2 pods', () => harness.api.all('pods').length === 2)
  await harness.api.remove('jobs.batch', 'default/work')
  await harness.until('untracked', () => harness.api.all('pods').every(({ metadata }: Loose) => !metadata.finalizers?.length))
  harness.stop()
})

/** A transport that kills the controller at its n-th write, either before or after the server applies it. */
function crashingTransport(harness: ControllerHarness, writes: number, applied: boolean, die: () => void): Transport {
  let left = writes
  return {
    open: harness.api.transport.open,
    async request(request, options) {
      if (request.method === 'GET' || request.path.includes('/events')) return harness.api.transport.request(request, options)
      left--
      if (left > 0) return harness.api.transport.request(request, options)
      if (left === 0 && applied) await harness.api.transport.request(request)
      die()
      return new Promise(() => undefined)
    },
  }
}

async function countAcrossCrash(spec: Loose, writes: number, applied: boolean): Promise<{ crashed: boolean; got: Loose; want: Loose }> {
  const harness = createControllerHarness(`crash ${writes} ${applied} ${JSON.stringify(spec)}`)
  const { ended } = runPods(harness, (ordinal) => (ordinal % 3 === 1 ? 'Failed' : 'Succeeded'))
  let crashed = false
  const transport = crashingTransport(harness, writes, applied, () => {
    if (crashed) return
    crashed = true
    first.kill()
    harness.clock.after(20, () => harness.start(jobController))
  })
  const first = harness.start(jobController, { transport })
  await harness.api.put('jobs.batch', job(spec))
  let before = { succeeded: 0, failed: 0 }
  harness.api.onChange(({ collection, object }) => {
    if (collection !== 'jobs.batch') return
    const { succeeded = 0, failed = 0 } = (object as Loose).status ?? {}
    if (succeeded < before.succeeded || failed < before.failed) throw new Error(`a counter went back (crash at write ${writes})`)
    before = { succeeded, failed }
  })
  await harness.until(`complete after a crash at write ${writes} (${applied ? 'carried out' : 'lost'})`, has(harness, 'Complete'))
  await harness.run(1000)
  harness.stop()
  const { succeeded = 0, failed = 0 } = stored(harness).status
  const count = (phase: string) => [...ended.values()].filter((one) => one === phase).length
  return { crashed, got: { succeeded, failed }, want: { succeeded: count('Succeeded'), failed: count('Failed') } }
}

for (const [name, spec] of [
  ['a job', { completions: 4, parallelism: 2 }],
  ['an indexed job', { completions: 4, parallelism: 2, completionMode: 'Indexed' }],
] as const)
  t.test(`${name} counts each pod once, whichever write the controller crashes at`, async (t) => {
    let writes = 0
    for (let crashed = true; crashed;)
      for (const applied of [true, false]) {
        if (applied) writes++
        const result = await countAcrossCrash(spec, writes, applied)
        crashed = result.crashed
        if (crashed) t.strictSame(result.got, result.want, `write ${writes}, ${applied ? 'carried out' : 'lost'}`)
      }
    t.ok(writes > 15, `${writes} writes were tried`)
  })

t.test('Indexed Jobs', (t) => {
  const indexed = (spec = {}) => job({ completionMode: 'Indexed', completions: 2, parallelism: 2, ...spec })
  const terminating = pod('Running', { index: 0, going: true })
  t.strictSame(plan(indexed({ podReplacementPolicy: 'Failed' }), [terminating]).create, [{ index: 1 }], 'a terminating pod keeps its index')
  const pending = pod('Pending', { index: 0 })
  t.strictSame(plan(indexed(), [pending, pod('Running', { index: 0 })]).remove, [pending], 'the running duplicate stays')
  const outOfRange = plan(indexed({ backoffLimit: 0 }), [pod('Failed', { index: 5 })])
  t.strictSame([conditionsOf(outOfRange), outOfRange.status.uncountedTerminatedPods, outOfRange.release.length], [[], {}, 1])
  t.equal(plan(indexed({ backoffLimitPerIndex: 1 }), []).status.failedIndexes, '')
  t.equal(podFor(job({}, { metadata: { name: 'x'.repeat(60) } }), { index: 12 }).metadata.generateName, `${'x'.repeat(54)}-12-`)
  const rejected = { ...pod('Failed', { index: 0, failures: 0 }), status: { phase: 'Failed' } }
  rejected.metadata.creationTimestamp = formatTime(now - 11_000)
  t.equal(plan(indexed({ backoffLimitPerIndex: 1 }), [rejected]).create.length, 2, 'the backoff of a pod that never started ends')
  t.end()
})

t.test('deleted pods count as failures only when the Job fails', (t) => {
  const pods = [pod('Running', { index: 1 }), pod('Running', { index: 2 })]
  const success = { completionMode: 'Indexed', successPolicy: { rules: [{ succeededCount: 1 }] } }
  for (const [spec, status, removed, fail] of [
    [{ parallelism: 1 }, {}, 1, false],
    [success, { completedIndexes: '0' }, 2, false],
    [{ backoffLimit: 0 }, { failed: 1 }, 2, true],
  ]) {
    const { remove, removedPodsFail } = plan(job({ completions: 3, parallelism: 3, ...spec }, { status }), pods)
    t.strictSame([remove.length, removedPodsFail], [removed, fail])
  }
  t.ok(conditionsOf(plan(job({ completions: 0, suspend: true }), [])).includes('Complete:CompletionsReached'))
  t.end()
})
