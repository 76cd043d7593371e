/** Conformance tests for Pods that need no real container. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { pods, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { collect, update } from './api-operations.js'
import { type Assert, isReady } from './common.js'

t.setTimeout(120_000)

const namespace = 'default'
const runtimeClasses = resourceType('node.k8s.io/v1', 'runtimeclasses', 'RuntimeClass', false)
const labelled = (name: string, labels: Loose, spec: Loose = {}) => ({ ...podOf(name, {}, spec), metadata: { name, labels } })
const listed = async ({ client }: Tools, labelSelector: string) => (await client.list(pods, { namespace, labelSelector })).items as Loose[]
const named = async (given: Tools, labelSelector: string) => (await listed(given, labelSelector)).map(({ metadata }) => metadata.name)

/** Creates a Pod and waits until it is running and ready. */
async function run({ create, settled }: Tools, pod: Loose): Promise<Loose> {
  await create(pods, pod)
  return settled(pods, pod.metadata.name, 'ready', isReady as (pod: Loose) => boolean)
}

async function end({ remove, gone }: Tools, name: string): Promise<void> {
  await remove(pods, name)
  await gone(pods, name)
}

/** Checks that a Pod with an existing RuntimeClass is admitted, gets the class's overhead and is scheduled. */
async function checkRuntimeClass(t: Assert, given: Tools, overhead?: Loose): Promise<void> {
  const { create, remove, settled } = given
  const handler = 'e2e'
  await create(runtimeClasses, { metadata: { name: handler }, handler, ...(overhead && { overhead: { podFixed: overhead } }) })
  await create(pods, podOf('classed', {}, { runtimeClassName: handler }))
  const { spec } = await settled(pods, 'classed', 'scheduled', ({ spec }) => Boolean(spec.nodeName))
  t.same(spec.overhead, overhead)
  await end(given, 'classed')
  await remove(runtimeClasses, handler)
}

const observed = ({ metadata, status }: Loose): boolean => status.observedGeneration === metadata.generation

t.test('pods', async (t) => {
  await playTests(t, 'conformance/pods', {
    'Pods, lifecycle': async (t, given) => {
      const { resourceVersion } = await given.client.list(pods, { namespace })
      const seen = collect(given, await given.client.watch(pods, { namespace, labelSelector: 'time=now', resourceVersion }))
      await run(given, labelled('lifecycle', { time: 'now' }, { terminationGracePeriodSeconds: 30 }))
      t.same(await named(given, 'time=now'), ['lifecycle'])
      await given.remove(pods, 'lifecycle')
      await given.hand.until('told of its end', async () => seen.some(({ type }) => type === 'DELETED'))
      t.ok(
        seen.some(({ type, object }) => type === 'MODIFIED' && object.metadata.deletionTimestamp),
        'the watch also reports the deletionTimestamp',
      )
      t.same(await named(given, 'time=now'), [])
    },
    'Pods, update': async (t, given) => {
      await run(given, labelled('updated', { time: 'then' }))
      t.same(await named(given, 'time=then'), ['updated'])
      await update(given, pods, 'updated', ({ metadata }) => void (metadata.labels.time = 'later'))
      t.same(await named(given, 'time=later'), ['updated'])
      await end(given, 'updated')
    },
    'Pods, assigned hostip': async (t, given) => {
      const { status } = await run(given, podOf('hosted'))
      t.match(status.hostIP, /^\d+(\.\d+){3}$/)
      t.match(status.hostIPs, [{ ip: status.hostIP }])
      await end(given, 'hosted')
    },
    'Pods, delete a collection': async (t, given) => {
      const names = ['set-1', 'set-2', 'set-3']
      for (const name of names) await given.create(pods, labelled(name, { type: 'Testing' }))
      t.same(await named(given, 'type=Testing'), names)
      await given.client.deleteCollection(pods, { namespace, labelSelector: 'type=Testing' })
      await given.hand.until('all are gone', async () => (await listed(given, 'type=Testing')).length === 0)
    },
    'Pods, patching status': async (t, given) => {
      await run(given, podOf('status'))
      const status = { message: 'Patched by e2e test', reason: 'E2E' }
      t.match(await given.client.patch(pods, 'status', 'strategic', { status }, { namespace, subresource: 'status' }), { status })
      await end(given, 'status')
    },
    'Pods, completes the lifecycle of a Pod and the PodStatus': async (t, given) => {
      await run(given, labelled('static', { 'test-pod-static': 'true' }))
      const patch = {
        metadata: { labels: { 'test-pod': 'patched' } },
        spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'pause:patched' }] },
      }
      await given.client.patch(pods, 'static', 'strategic', patch, { namespace })
      t.match(await listed(given, 'test-pod-static=true'), [patch])
      const unready = (one: Loose) => ({ ...one, ...(one.type === 'Ready' && { status: 'False' }) })
      const replaced = await update(
        given,
        pods,
        'static',
        (one) => void (one.status.conditions = one.status.conditions.map(unready)),
        'status',
      )
      t.notOk(isReady(replaced as never))
      await end(given, 'static')
    },
    'Pods, ActiveDeadlineSeconds': async (t, given) => {
      await run(given, labelled('deadline', { time: 'short' }))
      t.same(await named(given, 'time=short'), ['deadline'])
      await update(given, pods, 'deadline', ({ spec }) => void (spec.activeDeadlineSeconds = 5))
      const { status } = await given.settled(pods, 'deadline', 'over', ({ status }) => status.phase === 'Failed')
      t.equal(status.reason, 'DeadlineExceeded')
      await end(given, 'deadline')
    },
    'Pods, QOS': async (t, given) => {
      const resources = { cpu: '100m', memory: '100Mi' }
      const { status } = await given.create(pods, podOf('qos', { resources: { requests: resources, limits: resources } }))
      t.equal(status.qosClass, 'Guaranteed')
      await end(given, 'qos')
    },

    'Pods Generation, updates': async (t, given) => {
      t.equal((await run(given, podOf('generation'))).metadata.generation, 1)
      const toleration = { key: 'e2e', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 1 }
      const changes: [number, (pod: Loose) => void][] = [
        [2, ({ spec }) => void (spec.activeDeadlineSeconds = 5_000)],
        [3, ({ spec }) => void (spec.containers[0].image = 'pause:next')],
        [4, ({ spec }) => void spec.tolerations.push(toleration)],
        [4, ({ metadata }) => void (metadata.annotations = { key: 'value' })],
        [4, ({ metadata }) => void (metadata.generation = 1)],
      ]
      for (const [generation, change] of changes) {
        t.equal((await update(given, pods, 'generation', change)).metadata.generation, generation)
        await given.settled(pods, 'generation', 'observed', observed)
      }
      await end(given, 'generation')
    },
    'Pods Generation, graceful delete': async (t, given) => {
      const metadata = { name: 'asked', generation: 100, finalizers: ['example.com/e2e'] }
      t.equal((await run(given, { ...podOf('asked', {}, { terminationGracePeriodSeconds: 30 }), metadata })).metadata.generation, 1)
      await given.remove(pods, 'asked')
      t.equal((await given.get(pods, 'asked')).metadata.generation, 2)
      await update(given, pods, 'asked', (one) => void (one.metadata.finalizers = []))
      await given.gone(pods, 'asked')
    },
    'Pods Generation, 500 updates': async (t, given) => {
      await run(given, podOf('busy'))
      for (let i = 1; i < 500; i++)
        await given.client.patch(pods, 'busy', 'merge', { spec: { activeDeadlineSeconds: 5_000 - i } }, { namespace })
      t.equal((await given.settled(pods, 'busy', 'observed', observed)).metadata.generation, 500)
      await end(given, 'busy')
    },

    'Sysctls, reject invalid sysctls': async (t, given) => {
      const sysctls = ['foo-', 'kernel.shmmax', 'bar..'].map((name) => ({ name, value: '100000000' }))
      const message = await given.refused(given.create(pods, podOf('sysctl', {}, { securityContext: { sysctls } })))
      for (const name of ['foo-', 'bar..']) t.ok(message.includes(`Invalid value: "${name}"`), message)
      t.notMatch(message, 'kernel.shmmax')
    },

    'Pod with the non-existing RuntimeClass is rejected.': async (t, { refused, create }) => {
      t.match(
        await refused(create(pods, podOf('unclassed', {}, { runtimeClassName: 'nonexistent' }))),
        /forbidden: pod rejected: RuntimeClass "nonexistent" not found/,
      )
    },
    'Pod with the deleted RuntimeClass is rejected.': async (t, { refused, create, remove, gone }) => {
      await create(runtimeClasses, { metadata: { name: 'delete-me' }, handler: 'runc' })
      await remove(runtimeClasses, 'delete-me')
      await gone(runtimeClasses, 'delete-me')
      t.match(
        await refused(create(pods, podOf('unclassed', {}, { runtimeClassName: 'delete-me' }))),
        /forbidden: pod rejected: RuntimeClass "delete-me" not found/,
      )
    },
    'Can schedule a pod requesting existing RuntimeClass.': (t, given) => checkRuntimeClass(t, given),
    'RuntimeClass Overhead field must be respected.': (t, given) => checkRuntimeClass(t, given, { cpu: '10m', memory: '1Mi' }),
  })
})
