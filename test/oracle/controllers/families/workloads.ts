/** Deployments, ReplicaSets, ReplicationControllers, StatefulSets and DaemonSets. */
import type { Random } from '../../../../src/base/random.js'
import { brokenImage } from '../kubelet.js'
import {
  anyPolicy,
  create,
  createPod,
  edit,
  type Family,
  hurried,
  labels,
  nodeNames,
  onPod,
  patch,
  podEvent,
  refusal,
  remove,
  removeNewest,
  type Step,
  selector,
  setImage,
  template,
} from '../steps.js'
import { taintNode } from './nodes.js'

const anyImage = (random: Random): string => random.pick(['v1', 'v2', 'v3', brokenImage])
/** Longer than any pod has been Ready. */
const forEver = 2_000_000_000

/** The choices that suit every workload. `again` creates it again, after which it may adopt what it had left. */
function common(random: Random, kind: string, again: Step): (() => Step)[] {
  return [
    () => hurried(random, setImage(kind, anyImage(random))),
    () => hurried(random, podEvent(random)),
    () => hurried(random, podEvent(random)),
    () => random.pick([hurried(random, remove(kind, 'a', anyPolicy(random))), again]),
  ]
}

const scale = (random: Random, kind: string): Step => hurried(random, edit(kind, { replicas: random.below(5) }))

/** Lets the progress deadline pass, and then lengthens it so that it cannot pass in the middle of a later step. */
const missDeadline: Step = {
  text: 'miss the progress deadline',
  async run(space) {
    await space.patch('Deployment', 'a', { spec: { progressDeadlineSeconds: 2 } })
    await space.rest(4_000)
    await space.patch('Deployment', 'a', { spec: { progressDeadlineSeconds: 600 } })
  },
}

export const deployment: Family = {
  generate(random) {
    const kind = 'Deployment'
    const rolling = [
      [1, 0],
      [0, 1],
      [2, 1],
      ['50%', '25%'],
      ['100%', '50%'],
    ].map(([maxSurge, maxUnavailable]) => ({ maxSurge, maxUnavailable }))
    const strategy = (): object =>
      random.chance(0.2) ? { type: 'Recreate', rollingUpdate: null } : { type: 'RollingUpdate', rollingUpdate: random.pick(rolling) }
    const spec = { replicas: random.between(1, 4), strategy: strategy(), revisionHistoryLimit: random.pick([0, 1, 10]) }
    const first = create(kind, 'a', { spec: { ...spec, selector, template: template() } })
    return {
      first: [hurried(random, first)],
      next: [
        ...common(random, kind, first),
        () => hurried(random, setImage(kind, anyImage(random))),
        () => hurried(random, setImage(kind, anyImage(random))),
        () => scale(random, kind),
        () => scale(random, kind),
        () => edit(kind, { paused: random.chance(0.5) }),
        () => edit(kind, { strategy: strategy() }),
        () => edit(kind, { minReadySeconds: random.pick([0, 1, forEver]), progressDeadlineSeconds: forEver + 1 }),
        () => patch(kind, 'a', { metadata: { annotations: { 'kubernetes.io/change-cause': anyImage(random) } } }),
        () => random.pick([missDeadline, removeNewest('ReplicaSet', anyPolicy(random))]),
        () => refusal(random, 'pods', 'replicasets.apps'),
      ],
    }
  },
}

const replicated = (kind: string, selects: object): Family => ({
  generate(random) {
    const first = create(kind, 'a', { spec: { replicas: random.between(1, 4), selector: selects, template: template() } })
    const cost = (value: string) => (): Step =>
      onPod(random, `cost ${value}`, (space, { metadata }) =>
        space.patch('Pod', metadata.name, { metadata: { annotations: { 'controller.kubernetes.io/pod-deletion-cost': value } } }),
      )
    return {
      first: [...(random.chance(0.5) ? [createPod('early')] : []), hurried(random, first)],
      next: [
        ...common(random, kind, first),
        () => scale(random, kind),
        () => scale(random, kind),
        () => createPod(random.pick(['p', 'q'])),
        cost(random.pick(['5', '-5'])),
        () => edit(kind, { minReadySeconds: random.pick([0, 1, forEver]) }),
        () => refusal(random, 'pods'),
      ],
    }
  },
})

export const replicaSet = replicated('ReplicaSet', selector)
export const replicationController = replicated('ReplicationController', labels)

export const statefulSet: Family = {
  generate(random) {
    const kind = 'StatefulSet'
    const retention = (): object => ({ whenScaled: random.pick(['Retain', 'Delete']), whenDeleted: random.pick(['Retain', 'Delete']) })
    const claim = {
      metadata: { name: 'd' },
      spec: { storageClassName: '', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    }
    const spec = {
      replicas: random.between(1, 3),
      serviceName: 'h',
      podManagementPolicy: random.pick(['OrderedReady', 'Parallel']),
      revisionHistoryLimit: random.pick([0, 1, 10]),
      ...(random.chance(0.5) && { volumeClaimTemplates: [claim], persistentVolumeClaimRetentionPolicy: retention() }),
    }
    const first = create(kind, 'a', { spec: { ...spec, selector, template: template({ nodeName: 'shared' }) } })
    const strategy = (): object =>
      random.chance(0.3)
        ? { type: 'OnDelete', rollingUpdate: null }
        : { type: 'RollingUpdate', rollingUpdate: { partition: random.below(3) } }
    return {
      first: [hurried(random, first)],
      next: [
        ...common(random, kind, first),
        () => hurried(random, setImage(kind, anyImage(random))),
        () => scale(random, kind),
        () => scale(random, kind),
        () => edit(kind, { updateStrategy: strategy() }),
        () => edit(kind, { persistentVolumeClaimRetentionPolicy: retention() }),
        () => hurried(random, edit(kind, { ordinals: { start: random.below(3) } })),
        () => edit(kind, { minReadySeconds: random.pick([0, 1, forEver]) }),
        () => removeNewest(random.pick(['ControllerRevision', 'PersistentVolumeClaim']), 'Background'),
        () => refusal(random, 'pods', 'persistentvolumeclaims'),
      ],
    }
  },
}

export const daemonSet: Family = {
  hasNodes: true,
  generate(random) {
    const kind = 'DaemonSet'
    const rolling = [
      [0, 1],
      [1, 0],
      [0, '100%'],
      ['100%', 0],
    ].map(([maxSurge, maxUnavailable]) => ({ maxSurge, maxUnavailable }))
    const strategy = (): object =>
      random.chance(0.2) ? { type: 'OnDelete', rollingUpdate: null } : { type: 'RollingUpdate', rollingUpdate: random.pick(rolling) }
    // Upstream picks among equal nodes at random, so a rollout of one pod at a time is compared on one node.
    const spec = { updateStrategy: strategy(), revisionHistoryLimit: random.pick([0, 1, 10]) }
    const first = create(kind, 'a', { spec: { ...spec, selector, template: template({ nodeSelector: { case: '{ns}' } }) } })
    const label = (node: string, value: string | null): Step => patch('Node', node, { metadata: { labels: { case: value } } })
    const isAlone = /"max\w+":1\b/.test(JSON.stringify(spec))
    const nodes = isAlone ? nodeNames.slice(0, 1) : nodeNames
    return {
      first: [...nodeNames.slice(nodes.length).map((node) => label(node, null)), hurried(random, first)],
      next: [
        ...common(random, kind, first),
        () => hurried(random, setImage(kind, anyImage(random))),
        () => hurried(random, label(random.pick(nodes), random.pick(['{ns}', null]))),
        () => random.pick([removeNewest('ControllerRevision', 'Background'), edit('Node', { unschedulable: true }, random.pick(nodes))]),
        () => hurried(random, taintNode(random, nodes)),
        () => edit(kind, { minReadySeconds: random.pick([0, 1, forEver]) }),
        () => refusal(random, 'pods'),
      ],
    }
  },
}
