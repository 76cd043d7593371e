/** HorizontalPodAutoscalers and PodDisruptionBudgets. */
import { runPod } from '../kubelet.js'
import {
  create,
  createPod,
  edit,
  evict,
  type Family,
  hurried,
  isRunning,
  onPod,
  podEvent,
  remove,
  requesting,
  type Step,
  selector,
  template,
} from '../steps.js'

const setLoad = (millicores: number | undefined): Step => ({
  text: millicores === undefined ? 'serve no metrics' : `use ${millicores}m of CPU in all`,
  run: async (space) => (space.load = millicores),
})

export const autoscaler: Family = {
  quietMs: 2_300,
  generate(random) {
    const kind = 'HorizontalPodAutoscaler'
    const targets = [
      { type: 'Utilization', averageUtilization: 50 },
      { type: 'AverageValue', averageValue: '80m' },
    ]
    const usable = (): object =>
      random.pick([
        { type: 'Resource', resource: { name: 'cpu', target: random.pick(targets) } },
        { type: 'Resource', resource: { name: 'memory', target: { type: 'AverageValue', averageValue: '20Mi' } } },
        { type: 'ContainerResource', containerResource: { name: 'cpu', container: 'c', target: random.pick(targets) } },
      ])
    const unusable = [
      { type: 'Resource', resource: { name: 'memory', target: targets[0] } },
      { type: 'ContainerResource', containerResource: { name: 'cpu', container: 'absent', target: targets[0] } },
      { type: 'Pods', pods: { metric: { name: 'm' }, target: targets[1] } },
      { type: 'External', external: { metric: { name: 'm' }, target: targets[1] } },
    ]
    const metric = (): object => (random.chance(0.8) ? usable() : random.pick(unusable))
    const slowly = { policies: [{ type: 'Pods', value: 1, periodSeconds: 1800 }] }
    const atOnce = { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 100, periodSeconds: 1 }] }
    const rules = (): object => ({ ...atOnce, selectPolicy: 'Max', ...random.pick([{}, slowly, { selectPolicy: 'Disabled' }]) })
    const load = (): Step => setLoad(random.pick([10, 52, 100, 170, 400]))
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: random.pick(['Deployment', 'ReplicaSet']), name: 'a' }
    const pods = template(random.chance(0.9) ? requesting('100m') : {})
    return {
      first: [
        create(scaleTargetRef.kind, 'a', { spec: { replicas: random.between(1, 3), selector, template: pods } }),
        load(),
        create(kind, 'a', { spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 4, metrics: [metric()] } }),
      ],
      next: [
        load,
        load,
        load,
        () => edit(kind, { minReplicas: random.between(1, 2), maxReplicas: random.between(2, 5) }),
        () => edit(kind, { metrics: random.chance(0.5) ? [metric()] : [metric(), metric()] }),
        () => onPod(random, 'become unready', (space, pod) => runPod(space, pod, false), isRunning),
        () => edit(kind, { behavior: { scaleUp: rules(), scaleDown: rules() } }),
        () => random.pick([setLoad(undefined), edit(scaleTargetRef.kind, { replicas: 0 }), remove(scaleTargetRef.kind, 'a')]),
      ],
    }
  },
}

export const budget: Family = {
  generate(random) {
    const kind = random.pick(['Deployment', 'ReplicaSet', 'StatefulSet'])
    const bounds = (): object => ({
      minAvailable: null,
      maxUnavailable: null,
      [random.pick(['minAvailable', 'maxUnavailable'])]: random.pick([0, 1, 2, '50%', '100%']),
      unhealthyPodEvictionPolicy: random.pick([null, 'AlwaysAllow']),
    })
    const eviction = (): Step => hurried(random, onPod(random, 'evict', evict))
    const createBudget = (name: string): Step => create('PodDisruptionBudget', name, { spec: { selector, ...bounds() } })
    // Upstream updates only one of a pod's budgets, at random, so the second one goes before any pod changes.
    const [second, refused] = [createBudget('b'), onPod(random, 'evict', evict, isRunning)]
    const withSecond: Step = {
      text: `${second.text}, ${refused.text}, and delete the budget`,
      async run(space) {
        await second.run(space)
        await space.rest(1_000)
        await refused.run(space).finally(() => space.delete('PodDisruptionBudget', 'b'))
      },
    }
    return {
      first: random.shuffle([create(kind, 'a', { spec: { replicas: 3, selector, template: template() } }), createBudget('a')]),
      next: [
        eviction,
        eviction,
        () => hurried(random, podEvent(random)),
        () => edit('PodDisruptionBudget', bounds()),
        () => hurried(random, edit(kind, { replicas: random.below(5) })),
        () => random.pick([createPod('bare'), withSecond, remove(kind, 'a', 'Orphan')]),
      ],
    }
  },
}
