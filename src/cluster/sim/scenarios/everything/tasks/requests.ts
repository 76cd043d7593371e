/** Request sequences (see sequence.ts) on a single object: preconditions, patches, finalizers, grace periods and evictions. */
import type { ConfigMap, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { Client, DeleteOptions } from '../../../../../kubernetes/client/client.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { namespace, template, type User } from '../../controllers/user.js'
import { mustBe, type Step, sequence } from './sequence.js'

const finalizers = ['example.com/hold']

const configMap = (name: string, data: Record<string, string>, metadata: object = {}): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...metadata },
  data,
})

async function preconditions(step: Step, name: string): Promise<void> {
  const update =
    (metadata: object, value = '2') =>
    (client: Client) =>
      client.update(api.configMaps, configMap(name, { a: value }, metadata))
  const remove = (options: DeleteOptions) => (client: Client) => client.delete(api.configMaps, name, { namespace, ...options })
  const create = (client: Client) => client.create(api.configMaps, configMap(name, { a: '1' }, { finalizers }))
  const get = (client: Client) => client.get(api.configMaps, name, { namespace })
  await step('update the object before it exists', update({}), 404)
  const { metadata: first } = await step('create the object', create)
  const unchanged = await step('update it without a change', update(first, '1'))
  mustBe('the resourceVersion after no change', unchanged.metadata.resourceVersion, first.resourceVersion)
  await step('update an earlier object of that name', update({ uid: 'earlier' }), 409)
  await step('update it without a version', update({ finalizers }))
  await step('delete an earlier object of that name', remove({ preconditions: { uid: 'earlier' } }), 409)
  await step('delete an earlier version', remove({ preconditions: { resourceVersion: first.resourceVersion ?? '' } }), 409)
  await step('delete the object', remove({ preconditions: { uid: first.uid ?? '' } }))
  await step('create it while its finalizer holds it', create, 409)
  const { metadata: held } = await step('get the held object', get)
  await step('delete it again', remove({}))
  await step('add a finalizer to it', update({ ...held, finalizers: [...finalizers, 'example.com/late'] }), 422)
  await step('remove its finalizer', update({ ...held, finalizers: [] }))
  await step('get the released object', get, 404)
}

async function patches(step: Step, name: string): Promise<void> {
  const apply =
    (fieldManager: string, data: Record<string, string>, force = false) =>
    (client: Client) =>
      client.apply(api.configMaps, configMap(name, data), { fieldManager, force })
  const patch =
    (type: 'merge' | 'json' | 'strategic', body: object, dryRun = false) =>
    (client: Client) =>
      client.patch(api.configMaps, name, type, body, { namespace, dryRun })
  const replace = (from: string, value: string) =>
    patch('json', [
      { op: 'test', path: '/data/a', value: from },
      { op: 'replace', path: '/data/a', value },
    ])
  await step('patch the object before it exists', patch('merge', {}), 404)
  const { metadata } = await step('create it with apply', apply('first', { a: '1', b: '1' }))
  await step("apply another manager's field", apply('second', { a: '2' }), 409)
  await step('apply that field by force', apply('second', { a: '2' }, true))
  await step('stop applying a field', apply('first', { c: '1' }))
  await step('patch it with a test that fails', replace('1', '9'), 422)
  await step('patch it with a test that holds', replace('2', '3'))
  await step('patch an earlier version', patch('merge', { metadata: { resourceVersion: metadata.resourceVersion }, data: { a: '9' } }), 409)
  await step('patch it with the wrong type', patch('merge', { data: 1 }), 422)
  await step('patch it as a dry run', patch('merge', { data: { a: '9' } }, true))
  const { data } = await step('patch it strategically', patch('strategic', { data: { c: null, d: '1' } }))
  mustBe('the data after all patches', data, { a: '3', d: '1' })
}

/** Deletes a pod repeatedly with different grace periods. Its node does not exist, so no kubelet finishes the deletion. */
async function gracePeriods(step: Step, name: string): Promise<void> {
  const spec = template(name, { nodeName: 'absent', terminationGracePeriodSeconds: 600 }).spec
  await step('create the pod', (client) =>
    client.create(api.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, spec } as Pod),
  )
  let firstDeadline: number | undefined
  // A request can shorten the period, but cannot extend it.
  for (const [asked, granted] of [
    [{}, 600],
    [{ gracePeriodSeconds: 900 }, 600],
    [{ gracePeriodSeconds: 500 }, 500],
  ] as const) {
    const { metadata } = (await step('delete the pod', (client) => client.delete(api.pods, name, { namespace, ...asked }))) as Pod
    const deadline = Date.parse(metadata?.deletionTimestamp ?? '') / 1000
    firstDeadline ??= deadline
    mustBe(
      'the grace period, and the move of its end',
      [metadata?.deletionGracePeriodSeconds, deadline - firstDeadline],
      [granted, granted - 600],
    )
  }
  await step('delete the pod by force', (client) => client.delete(api.pods, name, { namespace, gracePeriodSeconds: 0 }))
  await step('get the pod', (client) => client.get(api.pods, name, { namespace }), 404)
}

/**
 * Evicts pods under a disruption budget. The pods are never scheduled, so the task writes the ready pod's status itself. A finalizer keeps
 * the evicted pod, so that the task can inspect it.
 */
async function evictions(step: Step, name: string, user: User): Promise<void> {
  const labels = { app: name }
  const evict =
    (pod: string, more: object = {}) =>
    (client: Client) =>
      client.create(
        api.pods,
        { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod, namespace }, ...more },
        { namespace, name: pod, subresource: 'eviction' },
      )
  const expectAllowed = (count: number): Promise<void> =>
    user.expect(
      api.podDisruptionBudgets,
      name,
      `allows ${count} disruptions`,
      ({ metadata, status }) =>
        status?.observedGeneration === metadata.generation && status?.currentHealthy === 1 && status.disruptionsAllowed === count,
    )
  const spec = template(name, { schedulerName: 'none' }).spec
  await step('evict a pod before it exists', evict(name), 404)
  await user.create(api.pods, name, { spec }, { labels, finalizers })
  await user.create(api.pods, `${name}-pending`, { spec }, { labels })
  await user.patch(
    api.pods,
    name,
    { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } },
    { subresource: 'status' },
  )
  await user.create(api.podDisruptionBudgets, name, { spec: { minAvailable: 1, selector: { matchLabels: labels } } })
  await expectAllowed(0)
  await step('evict the only ready pod', evict(name), 429)
  await step('evict an earlier pod of that name', evict(`${name}-pending`, { deleteOptions: { preconditions: { uid: 'earlier' } } }), 409)
  await step('evict a pending pod', evict(`${name}-pending`))
  await step('get the pending pod', (client) => client.get(api.pods, `${name}-pending`, { namespace }), 404)
  await user.patch(api.podDisruptionBudgets, name, { spec: { minAvailable: 0 } })
  await expectAllowed(1)
  await step('evict the pod as a dry run', evict(name, { deleteOptions: { dryRun: ['All'] } }))
  const get = (client: Client) => client.get(api.pods, name, { namespace })
  const marksOf = ({ metadata, status }: Pod) => [
    Boolean(metadata?.deletionTimestamp),
    status?.conditions?.some(({ type }) => type === 'DisruptionTarget'),
  ]
  mustBe('the deletion and the DisruptionTarget after a dry run', marksOf(await step('get the pod', get)), [false, false])
  await step('evict the pod', evict(name))
  mustBe('the deletion and the DisruptionTarget after an eviction', marksOf(await step('get the pod', get)), [true, true])
  await user.release(api.pods, name)
}

export const evictionTask = sequence(evictions, 'evicted', (user, name) => user.release(api.pods, name))

export const requestTasks = [
  sequence(preconditions, 'guarded', (user, name) => user.release(api.configMaps, name)),
  sequence(patches, 'patched'),
  sequence(gracePeriods, 'graceful', (user, name) => user.delete(api.pods, name, { gracePeriodSeconds: 0 })),
  evictionTask,
]
