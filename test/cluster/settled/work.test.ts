/**
 * When the thing that a controller waits for happens, the controller must act before settled() resolves, and not at its next poll or retry.
 * The titles of these tests are also the seeds of their runs.
 */
import t from 'tap'
import {
  customResourceDefinitions,
  events,
  namespaces,
  persistentVolumeClaims,
  pods,
  resourceQuotas,
  resourceType,
  secrets,
  storageClasses,
} from '../../../src/kubernetes/client/resources.js'
import { podOf, type Tools } from '../../support/simulated-cluster.js'
import { directed } from './directed.js'

t.setTimeout(600_000)

const ownersIn = (group: string) => resourceType(`${group}/v1`, 'owners', 'Owner')

function definitionOf(group: string): object {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  const spec = { group, scope: 'Namespaced', names: { plural: 'owners', kind: 'Owner' }, versions }
  return { metadata: { name: `owners.${group}` }, spec }
}

async function define({ create, hand, client }: Tools, group: string): Promise<void> {
  await create(customResourceDefinitions, definitionOf(group))
  await hand.until('the kind is served', async () => Boolean(await client.list(ownersIn(group))))
}

// The garbage collector and the quota controller must handle the kind of a new CRD at once, without waiting for periodic discovery.
directed('work that follows a new kind', {}, async (given) => {
  const { t, hand, client, create, get, remove } = given
  const createOwned = (group: string, uid: string) =>
    create(secrets, { metadata: { name: group, ownerReferences: [{ apiVersion: `${group}/v1`, kind: 'Owner', name: 'o', uid }] } })
  const left = async () => [(await hand.settled()).timers, (await client.list(secrets)).items]

  await define(given, 'a.test')
  await createOwned('a.test', (await create(ownersIn('a.test'), { metadata: { name: 'o' } })).metadata.uid)
  await remove(ownersIn('a.test'), 'o')
  t.same(await left(), [[], []], 'the owner is deleted before its kind is discovered')

  await createOwned('b.test', 'absent')
  await given.audit.check('an unknown kind', 3_000)
  await define(given, 'b.test')
  t.same(await left(), [[], []], 'the dependent is older than the kind')

  await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { 'count/owners.c.test': '1' } } })
  await hand.settled()
  await define(given, 'c.test')
  await hand.settled()
  t.same((await get(resourceQuotas, 'q')).status.used, { 'count/owners.c.test': '0' }, 'a quota counts the new kind')
})

directed("the API server's own writes are awaited", {}, async ({ audit, create }) => {
  for (let i = 0; i < 8; i++) {
    await create(customResourceDefinitions, definitionOf(`g${i}.test`))
    await audit.check('a new APIService', 50)
  }
})

// A namespace, a quota and a claim must each be updated at once, without waiting for their controllers' next poll.
directed('polls', { nodes: 1 }, async ({ t, hand, client, create, get, remove }) => {
  await create(namespaces, { metadata: { name: 'old' } })
  await hand.settled()
  await create(pods, { ...podOf('p', {}, { terminationGracePeriodSeconds: 30 }), metadata: { name: 'p', namespace: 'old' } })
  await hand.settled()
  await remove(namespaces, 'old')
  await hand.settled()
  await t.rejects(get(namespaces, 'old'), 'a terminating namespace is removed as soon as its last pod is gone')

  await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { configmaps: '9' } } })
  await hand.settled()
  await client.patch(
    resourceQuotas,
    'q',
    'merge',
    { status: { used: { configmaps: '5' } } },
    { namespace: 'default', subresource: 'status' },
  )
  await hand.settled()
  t.same((await get(resourceQuotas, 'q')).status.used, { configmaps: '1' }, 'a wrong usage is corrected')

  await create(storageClasses, { metadata: { name: 'late' }, provisioner: 'a.test/none', volumeBindingMode: 'WaitForFirstConsumer' })
  const spec = { storageClassName: 'late', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } }
  await create(persistentVolumeClaims, { metadata: { name: 'c' }, spec })
  await hand.settled()
  await create(pods, podOf('user', {}, { schedulerName: 'none', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] }))
  await hand.settled()
  t.equal(
    (await client.list(events, { fieldSelector: 'reason=WaitForPodScheduled' })).items.length,
    1,
    'the claim reports that it waits for the pod to be scheduled',
  )
})
