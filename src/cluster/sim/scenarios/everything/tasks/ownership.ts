/** Tasks about owners and their pods: adoption, release, and the three ways to delete an owner. */
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { template, type User } from '../../controllers/user.js'

const replicaSet = (app: string, replicas: number) => ({ spec: { replicas, selector: { matchLabels: { app } }, template: template(app) } })
const ownerOf = ({ metadata }: Pod): string | undefined => metadata.ownerReferences?.[0]?.name

const expectOwners = (user: User, app: string, owners: readonly (string | undefined)[]): Promise<void> =>
  user.expectList(
    api.pods,
    `app=${app}`,
    `have the owners ${owners}`,
    (pods) => JSON.stringify(pods.map(ownerOf)) === JSON.stringify(owners),
  )

/** A ReplicaSet adopts a pod that matches and releases one that is relabelled. It must not adopt a pod of another namespace. */
async function adoptionAndRelease(user: User): Promise<void> {
  await user.create(api.pods, 'stray', { spec: template('herd').spec }, { labels: { app: 'herd' } })
  await user.create(api.pods, 'kube-public/stray', { spec: template('herd').spec }, { labels: { app: 'herd' } })
  await user.create(api.replicaSets, 'herd', replicaSet('herd', 3))
  await user.expect(api.replicaSets, 'herd', 'has 3 ready pods', ({ status }) => status?.readyReplicas === 3)
  await expectOwners(user, 'herd', ['herd', 'herd', 'herd', undefined])
  await user.retry('relabel a pod of the ReplicaSet', async () => {
    const { client } = user.sim
    const select = (app: string) => client.list(api.pods, { namespace: 'default', labelSelector: `app=${app}` })
    if ((await select('free')).items.length > 0) return true
    const [first] = (await select('herd')).items
    return client.patch(api.pods, first?.metadata.name ?? '', 'merge', { metadata: { labels: { app: 'free' } } }, { namespace: 'default' })
  })
  await user.expectList(api.pods, 'app=free', 'are released', (pods) => pods.length > 0 && !pods.some(ownerOf))
  await expectOwners(user, 'herd', ['herd', 'herd', 'herd', undefined])
}

async function orphaningAndHandOver(user: User): Promise<void> {
  await user.create(api.replicaSets, 'first', replicaSet('heir', 2))
  let uids: (string | undefined)[] = []
  await user.expectList(api.pods, 'app=heir', 'are two pods of the ReplicaSet', (pods) => {
    uids = pods.map(({ metadata }) => metadata.uid)
    return pods.length === 2 && pods.every((pod) => ownerOf(pod) === 'first')
  })
  await user.delete(api.replicaSets, 'first', { propagationPolicy: 'Orphan' })
  await user.expectGone(api.replicaSets, 'first')
  // The check is loose for two reasons. A controller whose cache still lacks the deletion may replace the orphans, and the replacements can
  // be orphaned too. After a fault, it may also have created a third pod, and deleted one of the first two as surplus.
  await user.expectList(
    api.pods,
    'app=heir',
    'have survived as orphans',
    (pods) => pods.length >= 2 && pods.some(({ metadata }) => uids.includes(metadata.uid)) && !pods.some(ownerOf),
  )
  await user.create(api.replicaSets, 'second', replicaSet('heir', 1))
  await expectOwners(user, 'heir', ['second'])
  await user.delete(api.replicaSets, 'second', { propagationPolicy: 'Foreground' })
  await user.expectGone(api.replicaSets, 'second')
  await expectOwners(user, 'heir', [])
}

/** Deletes a ReplicaSet and creates another with the same name. Only the owner's uid distinguishes the old pods from the new ones. */
async function recreation(user: User): Promise<void> {
  await user.clockFaultsEnded
  await user.create(api.replicaSets, 'twin', replicaSet('twin', 2))
  await user.expect(api.replicaSets, 'twin', 'has 2 pods', ({ status }) => status?.replicas === 2)
  await user.delete(api.replicaSets, 'twin')
  await user.create(api.replicaSets, 'twin', { spec: { ...replicaSet('twin', 3).spec, minReadySeconds: 1 } })
  await user.expect(api.replicaSets, 'twin', 'has 3 available pods', ({ status }) => status?.availableReplicas === 3)
  await expectOwners(user, 'twin', ['twin', 'twin', 'twin'])
}

async function parallelJob(user: User): Promise<void> {
  const pod = template('batch', { restartPolicy: 'Never', containers: [{ name: 'once', image: 'busybox:1', command: ['true'] }] })
  await user.create(api.jobs, 'batch', { spec: { completions: 4, parallelism: 2, template: pod } })
  await user.expect(api.jobs, 'batch', 'has 4 completions', ({ status }) => status?.succeeded === 4)
}

/** A pod that has ended is neither a replica nor an endpoint, although it keeps its labels and its address. */
async function endedPods(user: User): Promise<void> {
  const ending = (command: string) => ({
    restartPolicy: 'Never',
    containers: [{ name: 'main', image: 'busybox:1', command: ['sh', '-c', command] }],
  })
  await user.create(api.services, 'mortal', {
    spec: { selector: { app: 'mortal' }, ports: [{ port: 80 }], publishNotReadyAddresses: true },
  })
  for (const [name, command, phase] of [
    ['failed', 'exit 1', 'Failed'],
    ['succeeded', 'exit 0', 'Succeeded'],
  ] as const) {
    await user.create(api.pods, name, { spec: template('mortal', ending(command)).spec }, { labels: { app: 'mortal' } })
    await user.expect(api.pods, name, `has ${name}`, ({ status }) => status?.phase === phase)
  }
  await user.create(api.replicaSets, 'mortal', replicaSet('mortal', 1))
  // The owners of the ended pods are not checked, because a controller with a stale cache may adopt a pod that it still sees as running.
  await user.expectList(api.pods, 'app=mortal', 'include one new pod', (pods) => pods.length === 3)
  await user.expectList(api.endpointSlices, 'kubernetes.io/service-name=mortal', 'only the running pod', (slices) => {
    const names = slices.flatMap(({ endpoints }) => endpoints ?? []).map(({ targetRef }) => targetRef?.name)
    return names.length === 1 && names[0]?.startsWith('mortal-')
  })
}

export const ownershipTasks = [adoptionAndRelease, orphaningAndHandOver, recreation, parallelJob, endedPods]
