/** Records the history of a correct cluster, and falsifies one thing at a time. The rules of the desired state must report each. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { longAgo, template, User } from '../../../src/cluster/sim/scenarios/controllers/user.js'
import { CommitLog } from '../../../src/cluster/sim/scenarios/everything/commit-log.js'
import { isGenerated } from '../../../src/cluster/sim/scenarios/everything/generated/run.js'
import { wrongRuntimes } from '../../../src/cluster/sim/scenarios/everything/generated/runtimes.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { unmetRules } from '../../../src/faults/verdicts/invariants/kubernetes/desired-state/check.js'
import { History } from '../../../src/faults/verdicts/invariants/kubernetes/desired-state/history.js'
import { wrongWrites } from '../../../src/faults/verdicts/invariants/kubernetes/desired-state/writes.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'

setMaxListeners(0)
t.setTimeout(120_000)

const main = { name: 'main', image: 'busybox:1', command: ['sleep', 'infinity'] }
const exiting = (code: number) => [{ ...main, command: ['sh', '-c', `printf bye > /dev/termination-log; exit ${code}`] }]
const selecting = (app: string) => ({ selector: { matchLabels: { app } }, template: template(app) })
const hostname = 'kubernetes.io/hostname'
const onNode = (name: string) => ({ nodeSelector: { [hostname]: name } })
const nearServer = {
  requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: hostname, labelSelector: { matchLabels: { app: 'server' } } }],
}
const jobOf = (code: number, more: object) => ({
  ...more,
  template: template('job', { restartPolicy: 'Never', containers: exiting(code) }),
})
const port = [{ containerPort: 80, hostPort: 80 }]

const podSpecs = {
  server: {
    ...onNode('node-1'),
    containers: [{ ...main, ports: port, readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 2 } }],
  },
  rival: { containers: [{ ...main, ports: port }] },
  near: { affinity: { podAffinity: nearServer } },
  apart: { affinity: { podAntiAffinity: nearServer } },
  picky: {
    affinity: {
      podAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 9, podAffinityTerm: nearServer.requiredDuringSchedulingIgnoredDuringExecution[0] },
        ],
      },
    },
  },
  spread: {
    topologySpreadConstraints: [
      {
        topologyKey: hostname,
        maxSkew: 1,
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['server', 'near'] }] },
      },
    ],
  },
  failing: { restartPolicy: 'Never', containers: exiting(2) },
  crashing: { containers: exiting(1) },
  gpu: { resourceClaims: [{ name: 'main', resourceClaimName: 'gpu' }] },
}

async function work(user: User): Promise<void> {
  const rest = () => sleep(user.sim.context.clock, 1_000)
  await user.create(api.namespaces, 'gen-a')
  await user.create(api.deviceClasses, 'gen-a', { spec: {} })
  const pool = { name: 'pool', generation: 1, resourceSliceCount: 1 }
  await user.create(api.resourceSlices, 'gen-a', {
    spec: { driver: 'gpu.example.com', nodeName: 'node-1', pool, devices: [{ name: 'one' }] },
  })
  await user.create(api.resourceClaims, 'gen-a/gpu', {
    spec: { devices: { requests: [{ name: 'main', exactly: { deviceClassName: 'gen-a' } }] } },
  })
  await rest()
  for (const [name, spec] of Object.entries(podSpecs)) {
    await user.create(api.pods, `gen-a/${name}`, { spec: template(name, spec).spec }, { labels: { app: name } })
    await rest()
  }
  await user.create(api.resourceQuotas, 'gen-a/quota', { spec: { hard: { pods: '99' } } })
  await rest()
  await user.create(api.deployments, 'gen-a/web', { spec: { ...selecting('web'), minReadySeconds: 3 } })
  await user.create(api.statefulSets, 'gen-a/db', { spec: selecting('db') })
  await user.create(api.podDisruptionBudgets, 'gen-a/web', { spec: { selector: selecting('web').selector, maxUnavailable: 1 } })
  await user.create(api.jobs, 'gen-a/indexed', { spec: jobOf(0, { completionMode: 'Indexed', completions: 3 }) })
  await user.create(api.jobs, 'gen-a/doomed', { spec: jobOf(1, { backoffLimit: 1 }) })
  await user.create(api.cronJobs, 'gen-a/yearly', { spec: { schedule: '0 0 1 7 *', jobTemplate: { spec: jobOf(0, {}) } } })
  await user.patch(api.cronJobs, 'gen-a/yearly', { status: { lastScheduleTime: longAgo } }, { subresource: 'status' })
  await rest()
  await user.patch(api.statefulSets, 'gen-a/db', { spec: { template: { metadata: { annotations: { version: '2' } } } } })
  await sleep(user.sim.context.clock, 15_000)
}

let recorded: Loose
const run = await simulate({ seed: '1', turn: nextTurn, nodes: 2, replicas: 1, prefills: true }, async (sim) => {
  const log = new CommitLog(sim)
  await sim.settled()
  await work(new User(sim, Promise.resolve()))
  recorded = { writes: [...log.objects], machineOf: sim.machineOf }
})

/** Applies `falsify` to a copy of each version whose kind and name match. It may also change the time of the write. */
function findingsWith(which: RegExp, falsify: (object: Loose, write: Loose) => unknown): string {
  const cluster = Object.assign(new History(), { recoveredMs: 0 })
  const findings = recorded.writes.flatMap((original: Loose) => {
    const isChosen = which.test(`${original.object.kind} ${original.object.metadata.name}`)
    const write = isChosen ? structuredClone(original) : original
    if (isChosen) falsify(write.object, write)
    const previous = cluster.apply(write)
    return isGenerated(write.object) ? wrongWrites({ ...write, previous }, cluster) : []
  })
  const objects = cluster.everything().filter((object) => isGenerated(object) || object.kind === 'Node')
  return [...findings, ...unmetRules(objects, cluster), ...wrongRuntimes(cluster, recorded.machineOf)]
    .map(({ message }) => message)
    .join('\n')
}

/** Sets the field at a path such as `status.conditions.Ready.reason`, in the versions that have it. A step can be a condition's type. */
const setting =
  (path: string, value: unknown) =>
  (object: Loose): void => {
    const steps = path.split('.')
    const last = steps.pop()
    const parent = steps.reduce((inner, step) => inner?.[step] ?? inner?.find?.(({ type }) => type === step), object)
    if (parent?.[last] !== undefined) parent[last] = value
  }

const first = 'status.containerStatuses.0'
const cases: readonly (readonly [which: RegExp, falsify: Parameters<typeof findingsWith>[1], message: RegExp])[] = [
  [/^Pod failing/, setting('status.conditions.ContainersReady.reason', 'Other'), /should be False PodFailed/],
  [/^Pod failing/, setting(`${first}.state.terminated.exitCode`, 0), /its phase is Failed, but should be Succeeded/],
  [/^Pod failing/, setting(`${first}.state.terminated.message`, 'by'), /wrong termination message/],
  [/^Pod failing/, setting('spec.restartPolicy', 'OnFailure'), /a container has more to do/],
  [/^Pod crashing/, setting('spec.restartPolicy', 'Never'), /restarted against its policy/],
  [/^Pod crashing/, setting(`${first}.state.waiting.reason`, 'Other'), /should be CrashLoopBackOff/],
  [/^Pod server/, setting('spec.containers.0.readinessProbe.initialDelaySeconds', 4), /became ready in less than the 4 s/],
  [/^Pod server/, setting(`${first}.containerID`, 'troupe://other'), /the list of containers that run/],
  [/^Pod server/, setting('spec.nodeName', 'node-2'), /against its taints, its cordon or a node affinity/],
  [/^Pod rival/, setting('spec.nodeName', 'node-1'), /the same host port/],
  [/^Pod near/, setting('spec.nodeName', 'node-2'), /away from the pods of its affinity/],
  [/^Pod apart/, setting('spec.nodeName', 'node-1'), /against an anti-affinity/],
  [/^Pod picky/, setting('spec.nodeName', 'node-2'), /although node-1 scores \d+ more/],
  [/^Pod spread/, setting('spec.nodeName', 'node-1'), /beyond the maxSkew/],
  [/^Pod gpu/, setting('spec.nodeName', 'node-2'), /has no devices for it on node-2/],
  [/^Pod near/, (pod) => pod.status.podIP && (pod.status.reason = 'OutOfcpu'), /OutOfcpu, which nothing explains/],
  [/^ResourceClaim/, setting('status.allocation.devices.results.0.device', 'other'), /devices that it has not requested/],
  [/^Pod web-/, setting('spec.containers.0.image', 'busybox:2'), /differs from the template of its ReplicaSet/],
  [/^Pod db-0/, setting('spec.hostname', 'other'), /its hostname is other/],
  [/^Pod indexed-/, setting('spec.hostname', 'other'), /does not show its index/],
  [/^Job indexed/, setting('status.completedIndexes', '0,1,2'), /should be 0-2/],
  [/^Job indexed/, setting('status.completedIndexes', '0-2'), /completed that has not succeeded/],
  [/^Job doomed/, setting('status.failed', 1), /has not counted a failure/],
  [/^Job doomed/, setting('spec.backoffLimit', 2), /BackoffLimitExceeded, which its pods do not justify/],
  [/^Pod doomed-/, (pod, write) => pod.status.phase === 'Failed' && (write.timeMs += 8_000), /before the end of the back-off/],
  [/^CronJob/, setting('spec.suspend', true), /starts against its CronJob's/],
  [/^CronJob/, setting('status.lastScheduleTime', longAgo), /has not made up for a missed start/],
  [/^ControllerRevision/, setting('revision', 1), /old revision with the highest number/],
  [/^ReplicaSet/, setting('spec.minReadySeconds', 9), /ready for long enough/],
  [/^Deployment/, setting('status.conditions.Progressing.reason', 'Other'), /should be NewReplicaSetAvailable/],
  [
    /^Deployment/,
    (one) => one.status?.availableReplicas && setting('status.conditions.Progressing.reason', 'ProgressDeadlineExceeded')(one),
    /has timed out \d s after/,
  ],
  [/^PodDisruptionBudget/, setting('status.expectedPods', 2), /expectedPods is 2, but should be 1/],
  [/^ResourceQuota/, setting('status.used.pods', '1'), /counts 1 pods, but its namespace has 8/],
  [/^Event indexed\./, setting('reason', 'Other'), /has no Event Completed/],
  [/^Event db\./, setting('reason', 'SuccessfulUpdate'), /has an Event SuccessfulUpdate, but nothing/],
  [/^Lease node-1/, setting('spec.holderIdentity', 'other'), /the holder of its Lease/],
]

t.test('the true history breaks no rule', async (t) => {
  t.equal(run.message, '')
  t.equal(
    findingsWith(/^$/, () => {}),
    '',
  )
})

t.test('each falsified history breaks its rule', async (t) => {
  for (const [which, falsify, message] of cases) t.match(findingsWith(which, falsify), message, `${which.source}: ${message.source}`)
})
