/** The steps that several families of sequences use. A step does not depend on the steps before it, so that any can be left out. */
import { messageOf } from '../../../src/base/errors.js'
import type { Random } from '../../../src/base/random.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { endPod, hostLabel, isActive, type NodeSpec, podsOf, runPod, zoneLabel } from './kubelet.js'
import { sorted } from './snapshot.js'
import { type Space, unlessRefused } from './space.js'

export interface Step {
  readonly text: string
  run(space: Space): Promise<unknown>
  /** How many pods the kubelet starts or stops before the next step. Default: all that are due. */
  readonly kubeletActions?: number
  /** For a step to which upstream reacts only after a delay: whether it has. */
  readonly isDone?: (space: Space) => boolean
}

export interface Family {
  /** How long upstream's controllers may wait before they react to a change. */
  readonly quietMs?: number
  /** The sequence gets three nodes, `{ns}-n1` to `{ns}-n3`, of which the last two share a zone. */
  readonly hasNodes?: boolean
  /** Its sequences would disturb those of other families, and start when these have ended. */
  readonly runsLast?: boolean
  /** Returns the first steps, the choices for each further one, and the last steps. */
  generate(
    random: Random,
    epochMs: number,
  ): { readonly first: readonly Step[]; readonly next: readonly (() => Step)[]; readonly last?: readonly Step[] }
}

export const labels = { app: 'a' }
export const selector = { matchLabels: labels }
export const held = { finalizers: ['example.com/hold'] }
export const nodeNames = ['{ns}-n1', '{ns}-n2', '{ns}-n3']

export const nodesOf = ({ hasNodes }: Family, namespace: string): NodeSpec[] =>
  (hasNodes ? nodeNames : []).map((name, i) => ({
    name: name.replace('{ns}', namespace),
    labels: { case: namespace, [zoneLabel]: `${namespace}-${i === 0 ? 'a' : 'b'}` },
    capacity: { cpu: '4', memory: '8Gi', pods: '20' },
  }))

export const container = (more: object = {}): object => ({ containers: [{ name: 'c', image: 'v1', ...more }] })
export const requesting = (cpu: string): object => container({ resources: { requests: { cpu } } })
export const podSpec = (more: object = {}): Loose => ({
  automountServiceAccountToken: false,
  nodeSelector: { [hostLabel]: 'shared' },
  ...container(),
  ...more,
})
export const template = (more: object = {}): Loose => ({ metadata: { labels }, spec: podSpec(more) })

/** For a pod that may go to these of the sequence's nodes. Naming them keeps the nodes of other sequences out of the scheduler's reasons. */
export function onNodes(names: readonly string[], affinity: Loose = {}): object {
  const nodeSelectorTerms = names.map((name) => ({ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }))
  const nodeAffinity = { ...affinity.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } }
  return { nodeSelector: undefined, affinity: { ...affinity, nodeAffinity } }
}

const brief = (body: object): string =>
  JSON.stringify(body)
    .replace(/"automountServiceAccountToken":false,|"nodeSelector":\{[^}]*"shared"\},|"(selector|metadata)":\{"\w+":\{"app":"a"\}\},/g, '')
    .replace(/\{"matchFields":.*?"values":\[(.*?)\]\}\]\}/g, '$1')
    .replaceAll('"', '')

export const create = (kind: string, name: string, body: object = {}): Step => ({
  text: `create ${kind}/${name} ${brief(body)}`,
  run: (space) =>
    space.create(kind, name, body).catch((error: unknown) => {
      // Both sides would agree, without any work for their controllers.
      if ([400, 422].includes(unlessRefused(error).status)) throw new Error(`a generated ${kind} is invalid: ${messageOf(error)}`)
      throw error
    }),
})

export const createPod = (name: string, spec: object = {}, metadata: object = {}): Step =>
  create('Pod', name, { metadata: { labels, ...metadata }, spec: podSpec(spec) })

export const patch = (kind: string, name: string, body: object, type?: string): Step => ({
  text: `patch ${kind}/${name} ${brief(body)}`,
  run: (space) => space.patch(kind, name, body, type),
})

export const edit = (kind: string, spec: object, name = 'a'): Step => patch(kind, name, { spec })
export const setImage = (kind: string, image: string): Step =>
  patch(kind, 'a', { spec: { template: { spec: container({ image }) } } }, 'strategic-merge')

export const remove = (kind: string, name: string, propagationPolicy?: string): Step => ({
  text: `delete ${kind}/${name} ${propagationPolicy ?? ''}`.trim(),
  run: (space) => space.delete(kind, name, { propagationPolicy }),
})

export const removeNewest = (kind: string, propagationPolicy: string): Step => ({
  text: `delete the newest ${kind} ${propagationPolicy}`,
  async run(space) {
    const newest = sortedByAge(space.all(kind)).at(-1)
    if (newest) await space.delete(kind, newest.metadata.name, { propagationPolicy })
  },
})

export const anyPolicy = (random: Random): string => random.pick(['Background', 'Foreground', 'Orphan'])

/** Sometimes leaves pods starting or stopping, so that the next step comes in the middle of a rollout. */
export const hurried = (random: Random, step: Step): Step => (random.chance(0.35) ? { ...step, kubeletActions: random.below(3) } : step)

/** Acts on one of the pods that `applies` accepts, if there is any. */
export function onPod(random: Random, text: string, act: (space: Space, pod: Loose) => Promise<unknown>, applies = isLive): Step {
  const index = random.below(12)
  return {
    text: `pod ${index}: ${text}`,
    async run(space) {
      const pods = podsOf(space).filter(applies)
      if (pods.length > 0) await act(space, pods[index % pods.length])
    },
  }
}

const isLive = (pod: Loose): boolean => isActive(pod) && !pod.metadata.deletionTimestamp
export const isRunning = (pod: Loose): boolean => isLive(pod) && pod.status.phase === 'Running'

export const evict = (space: Space, { metadata: { name } }: Loose): Promise<unknown> =>
  space.write('POST', 'Pod', `${name}/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } })

export const exitPod = (random: Random, code: number): Step =>
  onPod(random, `exit with ${code}`, (space, pod) => endPod(space, pod, code), isRunning)

/** Something happens to a pod. */
export const podEvent = (random: Random): Step =>
  random.pick([
    () => exitPod(random, 1),
    () => onPod(random, 'become unready', (space, pod) => runPod(space, pod, false), isRunning),
    () => onPod(random, 'become ready', (space, pod) => runPod(space, pod, true), isRunning),
    () => onPod(random, 'delete', (space, { metadata }) => space.delete('Pod', metadata.name)),
    () => onPod(random, 'evict', evict),
    () =>
      onPod(random, 'change its label', (space, { metadata }) => space.patch('Pod', metadata.name, { metadata: { labels: { app: 'b' } } })),
  ])()

const workloadKinds = ['Deployment', 'ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob']

/** Changes a quota or the policy. It then annotates the workloads, because a refused controller backs off for minutes. */
function withRetry(step: Step): Step {
  return {
    text: step.text,
    async run(space) {
      await step.run(space)
      for (const kind of workloadKinds)
        for (const { metadata } of sortedByAge(space.all(kind))) {
          await space.rest(500)
          await space.patch(kind, metadata.name, { metadata: { annotations: { retries: `${metadata.annotations?.retries ?? ''}i` } } })
        }
    },
  }
}

/** Claims are created several in a second, so they go by name. */
const sortedByAge = (objects: readonly Loose[]): Loose[] =>
  sorted(objects, ({ kind, metadata }) => (kind === 'PersistentVolumeClaim' ? metadata.name : metadata.creationTimestamp))

/** Has a quota or a policy refuse the creation of one of these resources, or ends that. */
export function refusal(random: Random, ...resources: string[]): Step {
  const resource = random.pick(resources)
  const setPolicy = (refuse: string | null): Step => patch('Namespace', '{ns}', { metadata: { labels: { refuse } } })
  return random.pick([
    () => create('ResourceQuota', 'q', { spec: { hard: { [`count/${resource}`]: String(random.below(3)) } } }),
    () => withRetry(setPolicy(resource.split('.')[0])),
    () => withRetry(random.pick([remove('ResourceQuota', 'q'), setPolicy(null)])),
  ])()
}
