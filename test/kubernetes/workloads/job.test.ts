/** Conformance tests for Jobs. Each test is named after the upstream test that it follows. */
import t, { type Test } from 'tap'
import type { Job, JobSpec } from '../../../src/kubernetes/api/types/batch-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { jobs, pods, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { Fate } from '../../support/fake-nodes.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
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
const get = ({ client }: WorkloadHarness) => client.get(jobs, 'job', { namespace })
const conditions = async (workload: WorkloadHarness) =>
  Object.fromEntries(((await get(workload)).status?.conditions ?? []).map(({ type, reason }) => [type, reason ?? '']))
const met = (workload: WorkloadHarness, type: string) =>
  workload.until(`the Job is ${type}`, async () => type in (await conditions(workload)))

/** Creates a Job, waits until it has the condition `end`, and then runs the checks in `look`. */
async function play(spec: Job, fate: (pod: Pod) => Fate, end: string, look: (workload: WorkloadHarness) => Promise<void>): Promise<void> {
  await withWorkload({ controllers, fate }, async (workload) => {
    await workload.client.create(jobs, spec)
    await met(workload, end)
    await look(workload)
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
  return play(job({ completions: 4, parallelism: 2 }, 'OnFailure'), fate, 'Complete', async (workload) => {
    t.match((await get(workload)).status, { succeeded: 4 })
    t.equal((await podsOf(workload, selector)).length, 4)
  })
})

t.test('Ensure Pods of an Indexed Job get a unique index.', (t) =>
  play(
    indexed({ completions: 4, parallelism: 2 }),
    () => 'succeeded',
    'Complete',
    async (workload) => {
      const found = await podsOf(workload, selector)
      t.same(found.map(indexOf).sort(), [0, 1, 2, 3])
      t.ok(
        found.every((pod) => pod.spec?.hostname === `job-${indexOf(pod)}`),
        'each hostname contains the index',
      )
      t.ok(found.every(({ spec }) => spec?.containers[0]?.env?.some(({ name }) => name === 'JOB_COMPLETION_INDEX')))
      t.equal((await get(workload)).status?.completedIndexes, '0-3')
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
    async (workload) => {
      t.match(await conditions(workload), { Failed: 'PodFailurePolicy', FailureTarget: 'PodFailurePolicy' })
    },
  )
})

t.test('Ensure pod failure policy allows to ignore failure matching on the DisruptionTarget condition', async (t) => {
  let isDone = false
  await withWorkload({ controllers, fate: () => (isDone ? 'succeeded' : 'ready') }, async (workload) => {
    const podFailurePolicy = {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
    }
    await workload.client.create(jobs, indexed({ completions: 2, parallelism: 2, backoffLimit: 0, podFailurePolicy }))
    await workload.until('both run', async () => (await get(workload)).status?.ready === 2)
    const evictions = resourceType('v1', 'pods', 'Eviction')
    const before = await podsOf(workload, selector)
    for (const { metadata } of before) {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata.name, namespace } }
      await workload.client.create(evictions, eviction, { name: metadata.name, subresource: 'eviction' })
    }
    await workload.until(
      'both are replaced',
      async () =>
        (await podsOf(workload, selector)).filter(({ metadata }) => !before.some((one) => one.metadata.uid === metadata.uid)).length === 2,
    )
    isDone = true
    await met(workload, 'Complete')
    t.notOk((await get(workload)).status?.failed, 'evictions do not count as failures')
  })
})

t.test('Ensure that all indexes are executed for an indexed job with backoffLimitPerIndex despite some failing', (t) => {
  const fate = (pod: Pod): Fate => (indexOf(pod) % 2 === 1 ? { exitCode: 1 } : 'succeeded')
  return play(indexed({ completions: 4, parallelism: 2, backoffLimitPerIndex: 1 }), fate, 'Failed', async (workload) => {
    t.match((await get(workload)).status, { completedIndexes: '0,2', failedIndexes: '1,3', failed: 4, succeeded: 2 })
    t.equal((await conditions(workload))['Failed'], 'FailedIndexes')
  })
})

t.test('Mark indexes as failed when the FailIndex action is matched in podFailurePolicy', (t) => {
  const podFailurePolicy = { rules: [{ action: 'FailIndex', onExitCodes: { operator: 'In', values: [42] } }] }
  const fate = (pod: Pod): Fate => (indexOf(pod) === 0 ? { exitCode: 42 } : 'succeeded')
  return play(indexed({ completions: 2, parallelism: 2, backoffLimitPerIndex: 1, podFailurePolicy }), fate, 'Failed', async (workload) => {
    t.match((await get(workload)).status, { completedIndexes: '1', failedIndexes: '0', failed: 1, succeeded: 1 })
  })
})

t.test('Terminate job execution when the maxFailedIndexes is exceeded', (t) => {
  const spec = indexed({ completions: 4, parallelism: 1, backoffLimitPerIndex: 0, maxFailedIndexes: 0 })
  return play(
    spec,
    () => ({ exitCode: 1 }),
    'Failed',
    async (workload) => {
      t.equal((await conditions(workload))['Failed'], 'MaxFailedIndexesExceeded')
      t.match((await get(workload)).status, { failedIndexes: '0', failed: 1 })
    },
  )
})

/**
 * Builds a test in which an Indexed Job with two completions succeeds by the success policy `rule`, while the `pending` indexes never
 * finish.
 */
const succeedsBy = (rule: object, pending: readonly number[]) => (t: Test) => {
  const fate = (pod: Pod): Fate => (pending.includes(indexOf(pod)) ? 'ready' : 'succeeded')
  return play(indexed({ completions: 2, parallelism: 2, successPolicy: { rules: [rule] } }), fate, 'Complete', async (workload) => {
    t.match(await conditions(workload), { SuccessCriteriaMet: 'SuccessPolicy' })
    t.equal((await get(workload)).status?.succeeded, 2 - pending.length)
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
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(jobs, job({ parallelism: 2, completions: 4 }))
    const running = (count: number) => workload.until(`${count} run`, async () => (await get(workload)).status?.ready === count)
    await running(2)
    const name = (await podsOf(workload, selector))[0]?.metadata.name ?? ''
    const owners = async () =>
      (await workload.client.get(pods, name, { namespace })).metadata.ownerReferences?.map(({ kind }) => kind) ?? []
    await workload.client.patch(pods, name, 'merge', { metadata: { ownerReferences: null } }, { namespace })
    await workload.until('the pod is adopted again', async () => `${await owners()}` === 'Job')
    await workload.client.patch(pods, name, 'merge', { metadata: { labels: null } }, { namespace })
    await workload.until('a pod without labels is released', async () => (await owners()).length === 0)
    await running(2)
    t.ok(true)
  })
})

t.test('Jobs, active pods, graceful termination', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(jobs, job({ parallelism: 2, completions: 4 }))
    await workload.until('two run', async () => (await get(workload)).status?.active === 2)
    await workload.client.delete(jobs, 'job', { namespace, propagationPolicy: 'Background' })
    t.same((await workload.client.list(jobs, { namespace })).items, [])
  })
})

t.test('Jobs, apply changes to status', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    const { client } = workload
    await client.create(jobs, job({ parallelism: 2, completions: 4 }))
    await workload.until('two run', async () => (await get(workload)).status?.ready === 2)
    const options = { namespace, subresource: 'status' }
    const patch = { metadata: { annotations: { patchedstatus: 'true' } } }
    t.equal((await client.patch(jobs, 'job', 'merge', patch, options)).metadata.annotations?.['patchedstatus'], 'true')
    const found = await get(workload)
    const condition = { type: 'StatusUpdate', status: 'True', reason: 'E2E', message: 'Set from e2e test' }
    const updated = await client.updateStatus(jobs, { ...found, status: { ...found.status, conditions: [condition] } })
    t.match(updated.status?.conditions, [condition])
    t.match((await client.get(jobs, 'job', options)).status?.conditions, [condition])
  })
})

t.test('Jobs, manage lifecycle', async (t) => {
  await withWorkload({ controllers, fate: () => 'succeeded' }, async (workload) => {
    const { client } = workload
    await client.create(jobs, job({ suspend: true, parallelism: 1, completions: 1 }))
    await met(workload, 'Suspended')
    t.same(await podsOf(workload, selector), [])
    const patched = await client.patch(jobs, 'job', 'strategic', { metadata: { labels: { job: 'patched' } } }, { namespace })
    t.equal(patched.metadata.labels?.['job'], 'patched')
    const found = await get(workload)
    const annotations = { updated: 'true' }
    const updated = await client.update(jobs, {
      ...found,
      metadata: { ...found.metadata, annotations },
      spec: { ...found.spec, suspend: false } as JobSpec,
    })
    t.match(updated.metadata.annotations, annotations)
    await met(workload, 'Complete')
    await checkCollection(t, workload, jobs, 'job=patched', 1)
  })
})
