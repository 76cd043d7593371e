/** Conformance tests for Jobs. Each test is named after the upstream test that it follows. */
import t, { type Test } from 'tap'
import type { Job, JobSpec } from '../../src/api/types/batch-v1.js'
import type { Pod } from '../../src/api/types/core-v1.js'
import { jobs, pods, resourceType } from '../../src/client/resources.js'
import type { Fate } from '../support/played-nodes.js'
import { type Hand, playWorkload } from '../support/workload-world.js'
import { checkCollection, namespace, podsOf } from './common.js'

const controllers = ['job-controller'] as const
const selector = 'batch.kubernetes.io/job-name=job'
const indexKey = 'batch.kubernetes.io/job-completion-index'

const job = (spec: Partial<JobSpec>, restartPolicy = 'Never'): Job => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'job', namespace },
  spec: { template: { spec: { restartPolicy, containers: [{ name: 'c', image: 'busybox:1' }] } }, ...spec },
})
const indexed = (spec: Partial<JobSpec>) => job({ completionMode: 'Indexed', ...spec })
const indexOf = ({ metadata }: Pod) => Number(metadata.annotations?.[indexKey])
const get = ({ client }: Hand) => client.get(jobs, 'job', { namespace })
const conditions = async (hand: Hand) =>
  Object.fromEntries(((await get(hand)).status?.conditions ?? []).map(({ type, reason }) => [type, reason ?? '']))
const met = (hand: Hand, type: string) => hand.until(`the Job is ${type}`, async () => type in (await conditions(hand)))

/** Creates a Job, waits until it has the condition `end`, and then runs the checks in `look`. */
async function play(spec: Job, fate: (pod: Pod) => Fate, end: string, look: (hand: Hand) => Promise<void>): Promise<void> {
  await playWorkload({ controllers, fate }, async (hand) => {
    await hand.client.create(jobs, spec)
    await met(hand, end)
    await look(hand)
  })
}

t.test('Jobs, completion after task failure', (t) => {
  const seen = new Map<string, number>()
  // Simulates containers that fail once and restart in place, so the Pods are not replaced.
  const fate = ({ metadata }: Pod): Fate => {
    const looks = (seen.get(metadata.name) ?? 0) + 1
    seen.set(metadata.name, looks)
    return looks < 4 ? 'unready' : 'succeeded'
  }
  return play(job({ completions: 4, parallelism: 2 }, 'OnFailure'), fate, 'Complete', async (hand) => {
    t.match((await get(hand)).status, { succeeded: 4 })
    t.equal((await podsOf(hand, selector)).length, 4)
  })
})

t.test('Ensure Pods of an Indexed Job get a unique index.', (t) =>
  play(
    indexed({ completions: 4, parallelism: 2 }),
    () => 'succeeded',
    'Complete',
    async (hand) => {
      const found = await podsOf(hand, selector)
      t.same(found.map(indexOf).sort(), [0, 1, 2, 3])
      t.ok(
        found.every((pod) => pod.spec?.hostname === `job-${indexOf(pod)}`),
        'each hostname contains the index',
      )
      t.ok(found.every(({ spec }) => spec?.containers[0]?.env?.some(({ name }) => name === 'JOB_COMPLETION_INDEX')))
      t.equal((await get(hand)).status?.completedIndexes, '0-3')
    },
  ),
)

t.test('Verify Pod Failure policy allows to fail job early on exit code.', (t) => {
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [1] } }] }
  const spec = job({ completions: 4, parallelism: 2, backoffLimit: 4, podFailurePolicy })
  return play(
    spec,
    () => ({ exitCode: 1 }),
    'Failed',
    async (hand) => {
      t.match(await conditions(hand), { Failed: 'PodFailurePolicy', FailureTarget: 'PodFailurePolicy' })
    },
  )
})

t.test('Ensure pod failure policy allows to ignore failure matching on the DisruptionTarget condition', async (t) => {
  let isDone = false
  await playWorkload({ controllers, fate: () => (isDone ? 'succeeded' : 'ready') }, async (hand) => {
    const podFailurePolicy = {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
    }
    await hand.client.create(jobs, indexed({ completions: 2, parallelism: 2, backoffLimit: 0, podFailurePolicy }))
    await hand.until('both run', async () => (await get(hand)).status?.ready === 2)
    const evictions = resourceType('v1', 'pods', 'Eviction')
    const before = await podsOf(hand, selector)
    for (const { metadata } of before) {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata.name, namespace } }
      await hand.client.create(evictions, eviction, { name: metadata.name, subresource: 'eviction' })
    }
    await hand.until(
      'both are replaced',
      async () =>
        (await podsOf(hand, selector)).filter(({ metadata }) => !before.some((one) => one.metadata.uid === metadata.uid)).length === 2,
    )
    isDone = true
    await met(hand, 'Complete')
    t.notOk((await get(hand)).status?.failed, 'evictions do not count as failures')
  })
})

t.test('Ensure that all indexes are executed for an indexed job with backoffLimitPerIndex despite some failing', (t) => {
  const fate = (pod: Pod): Fate => (indexOf(pod) % 2 === 1 ? { exitCode: 1 } : 'succeeded')
  return play(indexed({ completions: 4, parallelism: 2, backoffLimitPerIndex: 1 }), fate, 'Failed', async (hand) => {
    t.match((await get(hand)).status, { completedIndexes: '0,2', failedIndexes: '1,3', failed: 4, succeeded: 2 })
    t.equal((await conditions(hand))['Failed'], 'FailedIndexes')
  })
})

t.test('Mark indexes as failed when the FailIndex action is matched in podFailurePolicy', (t) => {
  const podFailurePolicy = { rules: [{ action: 'FailIndex', onExitCodes: { operator: 'In', values: [42] } }] }
  const fate = (pod: Pod): Fate => (indexOf(pod) === 0 ? { exitCode: 42 } : 'succeeded')
  return play(indexed({ completions: 2, parallelism: 2, backoffLimitPerIndex: 1, podFailurePolicy }), fate, 'Failed', async (hand) => {
    t.match((await get(hand)).status, { completedIndexes: '1', failedIndexes: '0', failed: 1, succeeded: 1 })
  })
})

t.test('Terminate job execution when the maxFailedIndexes is exceeded', (t) => {
  const spec = indexed({ completions: 4, parallelism: 1, backoffLimitPerIndex: 0, maxFailedIndexes: 0 })
  return play(
    spec,
    () => ({ exitCode: 1 }),
    'Failed',
    async (hand) => {
      t.equal((await conditions(hand))['Failed'], 'MaxFailedIndexesExceeded')
      t.match((await get(hand)).status, { failedIndexes: '0', failed: 1 })
    },
  )
})

/**
 * Builds a test in which an Indexed Job with two completions succeeds by the success policy `rule`, while the `pending` indexes never
 * finish.
 */
const succeedsBy = (rule: object, pending: readonly number[]) => (t: Test) => {
  const fate = (pod: Pod): Fate => (pending.includes(indexOf(pod)) ? 'ready' : 'succeeded')
  return play(indexed({ completions: 2, parallelism: 2, successPolicy: { rules: [rule] } }), fate, 'Complete', async (hand) => {
    t.match(await conditions(hand), { SuccessCriteriaMet: 'SuccessPolicy' })
    t.equal((await get(hand)).status?.succeeded, 2 - pending.length)
  })
}
t.test('Ensure that job with successPolicy succeeded when all indexes succeeded', succeedsBy({ succeededIndexes: '0-1' }, []))
t.test(
  'Ensure that job with successPolicy succeededIndexes rule succeeded even when some indexes remain pending',
  succeedsBy({ succeededIndexes: '0' }, [1]),
)
t.test(
  'Ensure that job with successPolicy succeededCount rule succeeded even when some indexes remain pending',
  succeedsBy({ succeededCount: 1 }, [1]),
)

t.test('Jobs, orphan pods, re-adoption', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(jobs, job({ parallelism: 2, completions: 4 }))
    const running = (count: number) => hand.until(`${count} run`, async () => (await get(hand)).status?.ready === count)
    await running(2)
    const name = (await podsOf(hand, selector))[0]?.metadata.name ?? ''
    const owners = async () => (await hand.client.get(pods, name, { namespace })).metadata.ownerReferences?.map(({ kind }) => kind) ?? []
    await hand.client.patch(pods, name, 'merge', { metadata: { ownerReferences: null } }, { namespace })
    await hand.until('the pod is adopted again', async () => `${await owners()}` === 'Job')
    await hand.client.patch(pods, name, 'merge', { metadata: { labels: null } }, { namespace })
    await hand.until('a pod without labels is released', async () => (await owners()).length === 0)
    await running(2)
    t.ok(true)
  })
})

t.test('Jobs, active pods, graceful termination', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(jobs, job({ parallelism: 2, completions: 4 }))
    await hand.until('two run', async () => (await get(hand)).status?.active === 2)
    await hand.client.delete(jobs, 'job', { namespace, propagationPolicy: 'Background' })
    t.same((await hand.client.list(jobs, { namespace })).items, [])
  })
})

t.test('Jobs, apply changes to status', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    const { client } = hand
    await client.create(jobs, job({ parallelism: 2, completions: 4 }))
    await hand.until('two run', async () => (await get(hand)).status?.ready === 2)
    const options = { namespace, subresource: 'status' }
    const patch = { metadata: { annotations: { patchedstatus: 'true' } } }
    t.equal((await client.patch(jobs, 'job', 'merge', patch, options)).metadata.annotations?.['patchedstatus'], 'true')
    const found = await get(hand)
    const condition = { type: 'StatusUpdate', status: 'True', reason: 'E2E', message: 'Set from e2e test' }
    const updated = await client.updateStatus(jobs, { ...found, status: { ...found.status, conditions: [condition] } })
    t.match(updated.status?.conditions, [condition])
    t.match((await client.get(jobs, 'job', options)).status?.conditions, [condition])
  })
})

t.test('Jobs, manage lifecycle', async (t) => {
  await playWorkload({ controllers, fate: () => 'succeeded' }, async (hand) => {
    const { client } = hand
    await client.create(jobs, job({ suspend: true, parallelism: 1, completions: 1 }))
    await met(hand, 'Suspended')
    t.same(await podsOf(hand, selector), [])
    const patched = await client.patch(jobs, 'job', 'strategic', { metadata: { labels: { job: 'patched' } } }, { namespace })
    t.equal(patched.metadata.labels?.['job'], 'patched')
    const found = await get(hand)
    const annotations = { updated: 'true' }
    const updated = await client.update(jobs, {
      ...found,
      metadata: { ...found.metadata, annotations },
      spec: { ...found.spec, suspend: false } as JobSpec,
    })
    t.match(updated.metadata.annotations, annotations)
    await met(hand, 'Complete')
    await checkCollection(t, hand, jobs, 'job=patched', 1)
  })
})
