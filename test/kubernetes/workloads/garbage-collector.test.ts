/** Conformance tests for the garbage collector. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { type ApiObject, deployments, pods, replicaSets, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'

t.setTimeout(120_000)

const namespace = 'default'
const owners = resourceType('v1', 'replicationcontrollers', 'ReplicationController')

const labelled = (name: string) => ({ metadata: { labels: { name } }, spec: podOf('').spec })
const podsOf = async ({ client }: Tools, name: string) => (await client.list(pods, { namespace, labelSelector: `name=${name}` })).items

/** Creates a ReplicationController and waits until all its Pods exist. */
async function owner(given: Tools, name: string, replicas: number): Promise<Loose> {
  const made = await given.create(owners, { metadata: { name }, spec: { replicas, selector: { name }, template: labelled(name) } })
  await given.hand.until(`${replicas} Pods of ${name}`, async () => (await podsOf(given, name)).length === replicas)
  return made
}

const deployment = (name: string) => ({
  metadata: { name },
  spec: { replicas: 2, selector: { matchLabels: { name } }, template: labelled(name) },
})

t.test('garbage collector', async (t) => {
  await playTests(t, 'conformance/garbage', {
    'Garbage Collector, delete replication controller, propagation policy background': async (t, given) => {
      await owner(given, 'background', 2)
      await given.client.delete(owners, 'background', { namespace, propagationPolicy: 'Background' })
      await given.gone(owners, 'background')
      await given.hand.until('its Pods are gone', async () => (await podsOf(given, 'background')).length === 0)
      t.pass('the Pods are deleted after their owner')
    },
    'Garbage Collector, delete replication controller, propagation policy orphan': async (t, given) => {
      await owner(given, 'orphan', 10)
      await given.client.delete(owners, 'orphan', { namespace, propagationPolicy: 'Orphan' })
      await given.gone(owners, 'orphan')
      const left = await podsOf(given, 'orphan')
      t.equal(left.length, 10)
      t.ok(
        left.every(({ metadata }) => !metadata.ownerReferences?.length && !metadata.deletionTimestamp),
        'the Pods have no owner and are not terminating',
      )
      await given.client.deleteCollection(pods, { namespace, labelSelector: 'name=orphan' })
    },
    'Garbage Collector, delete replication controller, after owned pods': async (t, given) => {
      const { client, hand } = given
      await owner(given, 'foreground', 10)
      await client.delete(owners, 'foreground', { namespace, propagationPolicy: 'Foreground' })
      let wentTooEarly = false
      await hand.until('it is gone', async () => {
        const there = await client.get(owners, 'foreground', { namespace }).then(
          () => true,
          () => false,
        )
        wentTooEarly ||= !there && (await podsOf(given, 'foreground')).length > 0
        return !there
      })
      t.notOk(wentTooEarly, 'the owner is deleted only after its last Pod')
    },
    'Garbage Collector, multiple owners': async (t, given) => {
      const { client, hand } = given
      await owner(given, 'going', 10)
      const stays = await owner(given, 'staying', 0)
      const { apiVersion, kind, metadata } = stays as ApiObject
      const shared = (await podsOf(given, 'going')).slice(0, 5).map((pod) => pod.metadata.name)
      const second = { apiVersion, kind, name: metadata.name, uid: metadata.uid }
      for (const name of shared) await client.patch(pods, name, 'strategic', { metadata: { ownerReferences: [second] } }, { namespace })
      await client.delete(owners, 'going', { namespace, propagationPolicy: 'Foreground' })
      await given.gone(owners, 'going')
      await hand.until('half of the Pods are left', async () => (await podsOf(given, 'going')).length === 5)
      const left = await podsOf(given, 'going')
      t.same(left.map((pod) => pod.metadata.name).sort(), shared.sort())
      t.ok(left.every((pod) => !pod.metadata.deletionTimestamp))
      await given.remove(owners, 'staying')
    },
    'Garbage Collector, dependency cycle': async (t, given) => {
      const { client, create, remove, gone } = given
      const names = ['cycle-1', 'cycle-2', 'cycle-3']
      const made: Loose[] = []
      for (const name of names) made.push(await create(pods, podOf(name)))
      for (const [i, name] of names.entries()) {
        const { metadata } = made[(i + 2) % 3]
        const reference = {
          apiVersion: 'v1',
          kind: 'Pod',
          name: metadata.name,
          uid: metadata.uid,
          controller: true,
          blockOwnerDeletion: true,
        }
        await client.patch(pods, name, 'strategic', { metadata: { ownerReferences: [reference] } }, { namespace })
      }
      await remove(pods, 'cycle-1')
      for (const name of names) await gone(pods, name)
      t.pass('all three Pods are deleted')
    },
    'Garbage Collector, delete deployment,  propagation policy background': async (t, given) => {
      const { client, create, hand } = given
      await create(deployments, deployment('back'))
      const sets = async () => (await client.list(replicaSets, { namespace, labelSelector: 'name=back' })).items
      await hand.until('its Pods', async () => (await podsOf(given, 'back')).length === 2)
      t.equal((await sets()).length, 1)
      await client.delete(deployments, 'back', { namespace, propagationPolicy: 'Background' })
      await hand.until('all is gone', async () => (await sets()).length + (await podsOf(given, 'back')).length === 0)
    },
    'Garbage Collector, delete deployment, propagation policy orphan': async (t, given) => {
      const { client, create, hand } = given
      await create(deployments, deployment('left'))
      await hand.until('its Pods', async () => (await podsOf(given, 'left')).length === 2)
      await client.delete(deployments, 'left', { namespace, propagationPolicy: 'Orphan' })
      await given.gone(deployments, 'left')
      const [set, ...more] = (await client.list(replicaSets, { namespace, labelSelector: 'name=left' })).items
      t.ok(set && more.length === 0 && !set.metadata.ownerReferences?.length, 'the ReplicaSet is orphaned')
      t.equal((await podsOf(given, 'left')).length, 2)
    },
  })
})
