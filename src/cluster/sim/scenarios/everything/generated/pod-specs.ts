/**
 * The specs of generated pods, and their edits. The commands are scripts, from which the rules know how each container must behave. Only
 * a bare pod or a Job's has a container that fails, so no controller replaces pods without end.
 */
import type { Random } from '../../../../../base/random.js'
import { anyLabels, anySelector, apps, type Edit, namesOf, partName, topologyKeys } from './names.js'

export const readinessGate = 'example.com/open'
export const extendedResource = 'example.com/gpu'

const inContainer = (fields: object): object => ({ containers: [{ name: partName, ...fields }] })
export const mounted = inContainer({ volumeMounts: [{ name: partName, mountPath: '/data' }] })

const gated = { readinessGates: [{ conditionType: readinessGate }] }
const forEver = { image: 'busybox:1', command: ['sleep', 'infinity'] }
const succeeding = { image: 'busybox:1', command: ['sh', '-c', 'exit 0'] }
const exec = (command: string): object => ({ exec: { command: [command] } })

export const anyTaint = (random: Random): object => ({
  key: random.pick(apps),
  effect: random.pick(['NoSchedule', 'NoExecute', 'PreferNoSchedule']),
})

export function anyExit(random: Random, codes = [0, 0, 1, 2]): object {
  const message = random.pick(['', 'bye', 'bye', 'long'.repeat(1_100)])
  const writing = message && `printf ${message} > /dev/termination-log; `
  return { command: ['sh', '-c', `sleep ${random.below(2)}; ${writing}exit ${random.pick(codes)}`] }
}

export const podSpec = (container: object = {}): object => ({
  ...inContainer({ ...forEver, ...container }),
  terminationGracePeriodSeconds: 1,
  automountServiceAccountToken: false,
})

/** Edits are merged, so a probe removes the other handlers. */
function probe(random: Random, handler: object): object {
  const times = { initialDelaySeconds: random.pick([0, 2]), periodSeconds: random.between(1, 2), failureThreshold: random.between(1, 2) }
  return { exec: null, tcpSocket: null, httpGet: null, ...handler, ...times }
}

const passing = (random: Random): object =>
  probe(random, random.pick([exec('true'), { tcpSocket: { port: 80 } }, { httpGet: { port: 80 } }]))
const hook = (handler: object): object => ({ exec: null, sleep: null, ...handler })

const failures: readonly Edit[] = [
  (random) => podSpec(anyExit(random)),
  (random) => podSpec(anyExit(random)),
  (random) => podSpec({ [random.pick(['livenessProbe', 'startupProbe'])]: probe(random, exec('false')) }),
  () => podSpec({ lifecycle: { postStart: exec('false') } }),
  () => podSpec({ image: 'troupe-missing-image:1' }),
  (random) => ({ ...podSpec(), initContainers: [{ name: 'failing', ...forEver, ...anyExit(random, [1]) }] }),
  (random) => {
    const restartPolicyRules = [{ action: 'Restart', exitCodes: { operator: random.pick(['In', 'NotIn']), values: [2] } }]
    return podSpec({ ...anyExit(random), restartPolicy: 'Never', restartPolicyRules })
  },
]

/** The ways in which a bare pod's containers can end, fail or wait. */
export const troubles: readonly Edit[] = [
  () => gated,
  ...failures.map(
    (edit): Edit =>
      (random) => ({ ...edit(random), restartPolicy: random.pick(['Never', 'Never', 'OnFailure', 'Always', 'Always']) }),
  ),
]

export const anyImage: Edit = (random) => inContainer({ image: `busybox:${random.between(1, 3)}` })

/** A node has 32 GiB. */
export const anyMemory: Edit = (random) =>
  inContainer({ resources: { requests: { memory: random.pick(['1Gi', '2Gi', '2Gi', '31Gi', '40Gi']) } } })

export const resizable: Edit = (random) =>
  inContainer({
    resources: { requests: { memory: '3Gi' } },
    resizePolicy: [{ resourceName: 'memory', restartPolicy: random.pick(['NotRequired', 'NotRequired', 'RestartContainer']) }],
  })

export const debugging: Edit = () => ({ ephemeralContainers: [{ name: 'debugger', ...forEver }] })

/** These give the kubelet more to do, and keep no pod from becoming ready. */
export const features: readonly Edit[] = [
  (random) => inContainer({ readinessProbe: { ...passing(random), successThreshold: random.between(1, 2) } }),
  (random) => inContainer({ [random.pick(['startupProbe', 'startupProbe', 'livenessProbe'])]: passing(random) }),
  (random) => inContainer({ lifecycle: { postStart: hook(random.pick([{ sleep: { seconds: 1 } }, exec('true')])) } }),
  (random) => ({
    ...inContainer({ lifecycle: { preStop: hook(random.pick([{ sleep: { seconds: 1 } }, { sleep: { seconds: 1 } }, exec('false')])) } }),
    terminationGracePeriodSeconds: random.between(1, 3),
  }),
  (random) => ({ initContainers: [{ name: random.pick(['first', 'next']), ...succeeding }] }),
  (random) => ({
    initContainers: [
      { name: 'sidecar', ...forEver, restartPolicy: 'Always', ...(random.chance(0.3) && { startupProbe: passing(random) }) },
    ],
  }),
  (random) => ({
    volumes: [{ name: 'scratch', emptyDir: { medium: random.pick(['', 'Memory']) } }],
    ...inContainer({ volumeMounts: [{ name: 'scratch', mountPath: '/scratch', readOnly: random.chance(0.5) }] }),
  }),
]

/** A pod's first container stays the first, because merged lists keep the order of the patch. */
export const secondContainer: Edit = () => ({ containers: [{ name: partName }, { name: 'extra', ...forEver }] })

const hostPort: Edit = () => inContainer({ ports: [{ name: 'web', containerPort: 8080, hostPort: 8080 }] })
const tolerating: Edit = (random) => ({ tolerations: [random.pick([{ operator: 'Exists' }, anyTaint(random), anyTaint(random)])] })

/** For the spec of a pod or of a template. A node has 8 CPUs. */
export const podSpecEdits: readonly Edit[] = [
  anyImage,
  anyImage,
  (random) => inContainer({ resources: { requests: { cpu: random.pick(['1', '3', '5']) } } }),
  (random) => inContainer({ resources: { requests: { cpu: random.pick(['3', '5', '9']) } } }),
  () => inContainer({ ports: [{ name: 'web', containerPort: 8080 }] }),
  hostPort,
  (random) => inContainer({ readinessProbe: { ...probe(random, exec('false')), periodSeconds: 10 } }),
  (random) => random.pick(features)(random),
  (random) => random.pick(features)(random),
  tolerating,
  () => gated,
]

/** For a workload that also draws PriorityClasses. A node holds at most two such pods. */
export const contendForNode: Edit = (random) => ({
  ...inContainer({ resources: { requests: { cpu: random.pick(['3', '4', '5']) } } }),
  ...(random.chance(0.6) && { priorityClassName: random.pick(namesOf({ kind: 'PriorityClass', namespaced: false })) }),
})

const nearPods = (random: Random): object => ({ labelSelector: anySelector(random), topologyKey: random.pick(topologyKeys) })
const ofNodes = (random: Random): object => ({
  matchExpressions: [{ key: 'app', operator: random.pick(['In', 'NotIn']), values: Object.values(anyLabels(random)) }],
})
const anyAffinity = (random: Random): string => random.pick(['podAffinity', 'podAntiAffinity', 'podAntiAffinity'])

/** For a workload that also labels and taints nodes. */
export const placements: readonly Edit[] = [
  (random) => ({ affinity: { [anyAffinity(random)]: { requiredDuringSchedulingIgnoredDuringExecution: [nearPods(random)] } } }),
  (random) => ({ affinity: { [anyAffinity(random)]: { requiredDuringSchedulingIgnoredDuringExecution: [nearPods(random)] } } }),
  (random) => ({
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [ofNodes(random)] } } },
  }),
  (random) => {
    const labelSelector = { matchExpressions: [{ key: 'app', operator: 'Exists' }] }
    const whenUnsatisfiable = random.pick(['DoNotSchedule', 'DoNotSchedule', 'ScheduleAnyway'])
    return {
      topologySpreadConstraints: [{ ...nearPods(random), ...(random.chance(0.6) && { labelSelector }), maxSkew: 1, whenUnsatisfiable }],
    }
  },
  (random) => {
    const term = { weight: random.between(1, 2), podAffinityTerm: nearPods(random) }
    return { affinity: { [anyAffinity(random)]: { preferredDuringSchedulingIgnoredDuringExecution: [term] } } }
  },
  (random) => ({
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: ofNodes(random) }] } },
  }),
  hostPort,
  tolerating,
]

/** For a workload that also draws devices. */
export const deviceUses: readonly Edit[] = [
  (random) => ({ resourceClaims: [{ name: partName, resourceClaimName: random.pick(['a', 'b']), resourceClaimTemplateName: null }] }),
  (random) => ({ resourceClaims: [{ name: partName, resourceClaimName: null, resourceClaimTemplateName: random.pick(['a', 'b']) }] }),
  () => inContainer({ resources: { requests: { [extendedResource]: '1' }, limits: { [extendedResource]: '1' } } }),
]
