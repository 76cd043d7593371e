/** Tasks in which a controller must wait, fail for a while, or return to an earlier revision. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { template, type User } from '../../controllers/user.js'

/** Updates a StatefulSet and returns to its first template. The first ControllerRevision must be renumbered, and no third one created. */
async function rollback(user: User): Promise<void> {
  const spec = { minReadySeconds: 1, selector: { matchLabels: { app: 'undone' } }, template: template('undone') }
  const expectCurrent = (): Promise<void> =>
    user.expect(
      api.statefulSets,
      'undone',
      'has an available, current pod',
      ({ metadata, status }) =>
        status?.observedGeneration === metadata.generation && status?.updatedReplicas === 1 && status.availableReplicas === 1,
    )
  await user.clockFaultsEnded
  await user.create(api.statefulSets, 'undone', { spec })
  for (const version of ['2', null]) {
    await expectCurrent()
    await user.patch(api.statefulSets, 'undone', { spec: { template: { metadata: { labels: { version } } } } })
  }
  await expectCurrent()
  await user.expectList(
    api.controllerRevisions,
    'app=undone',
    'are numbered 2 and 3',
    (all) => String(all.map(({ revision }) => revision).sort()) === '2,3',
  )
}

/** A ReplicaSet's pods are refused until their ServiceAccount exists. A stray pod that matches half of the selector must not be adopted. */
async function refusedPods(user: User): Promise<void> {
  const matchExpressions = [
    { key: 'app', operator: 'In', values: ['refused', 'unused'] },
    { key: 'stray', operator: 'DoesNotExist' },
  ]
  const expectFailure = (isFailing: boolean, replicas: number): Promise<void> =>
    user.expect(
      api.replicaSets,
      'refused',
      `has ${replicas} pods and ${isFailing ? 'a' : 'no'} ReplicaFailure`,
      ({ status }) => conditionIs(status?.conditions, 'ReplicaFailure', 'True') === isFailing && status?.replicas === replicas,
    )
  await user.create(
    api.pods,
    'refused-stray',
    { spec: template('refused', { schedulerName: 'none' }).spec },
    { labels: { app: 'refused', stray: 'yes' } },
  )
  const pod = template('refused', { serviceAccountName: 'late' })
  await user.create(api.replicaSets, 'refused', { spec: { replicas: 3, selector: { matchExpressions }, template: pod } })
  await expectFailure(true, 0)
  await user.create(api.serviceAccounts, 'late')
  await expectFailure(false, 3)
  await user.expect(api.pods, 'refused-stray', 'has no owner', ({ metadata }) => !metadata.ownerReferences?.length)
}

/** A NoExecute taint must evict only the pod whose toleration expires. The node has no kubelet, so the task deletes the pods itself. */
async function tolerations(user: User): Promise<void> {
  const taint = { key: 'example.com/closing', effect: 'NoExecute' }
  const pods = { hasty: { tolerationSeconds: 1 }, patient: { tolerationSeconds: 36_000 }, lasting: {} }
  await user.clockFaultsEnded
  await user.create(api.nodes, 'closing', { spec: { taints: [taint] } })
  for (const [name, limit] of Object.entries(pods))
    await user.create(api.pods, name, { spec: template(name, { nodeName: 'closing', tolerations: [{ ...taint, ...limit }] }).spec })
  await user.expect(
    api.pods,
    'hasty',
    'is evicted',
    ({ metadata, status }) => metadata.deletionTimestamp && conditionIs(status?.conditions, 'DisruptionTarget', 'True'),
  )
  for (const name of ['patient', 'lasting']) await user.expect(api.pods, name, 'stays', ({ metadata }) => !metadata.deletionTimestamp)
  for (const name of Object.keys(pods)) await user.delete(api.pods, name, { gracePeriodSeconds: 0 })
  await user.delete(api.nodes, 'closing')
}

export const lifecycleTasks = [rollback, refusedPods, tolerations]
