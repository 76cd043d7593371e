/**
 * The first twenty of the publicly described stalls that test/bench/methods.md lists with their sources. A stall is a situation in which an
 * object makes no progress, and `why` must name its cause. stalls.ts defines the format of the cases. The manifests are our own.
 */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import {
  claimOf,
  classOf,
  has,
  hasReady,
  inNamespace,
  inTurn,
  isBound,
  isGone,
  jobOf,
  serviceOf,
  templateWith,
  together,
  volumeOf,
  webhookConfigurations,
  webhookOf,
} from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)

/** A stall of a Deployment whose container has the given fields. The cure replaces the container with a default one. */
const badContainer = (container, says, replicas = 1) => ({
  ask: [api.deployments],
  cause: (s) => s.create(api.deployments, workloadOf('x', { replicas }, container)),
  says,
  cure: (s) => s.patch(api.deployments, 'x', templateWith({})),
  hasProgressed: hasReady(replicas),
})

const badService = (spec, says) => ({
  ask: [api.services],
  cause: (s) =>
    s.create(api.deployments, workloadOf('x', {}, { ports: [{ containerPort: 80 }] })).then(() => s.create(api.services, serviceOf(spec))),
  says,
  cure: (s) => s.patch(api.services, 'x', serviceOf()),
  hasProgressed: async (_, s) =>
    (await s.list(api.endpointSlices)).some(({ endpoints, ports }) => endpoints?.length && ports[0].port === 80),
})

const badClaim = (storageClassName, prepare, says, cure) => ({
  ask: [api.persistentVolumeClaims],
  cause: (s) => prepare(s).then(() => s.create(api.persistentVolumeClaims, claimOf({ storageClassName }))),
  says,
  cure,
  hasProgressed: isBound,
})

/** A Job's template is immutable, so the cure is a new Job. */
const badJob = (job, says, repaired) => ({
  ask: [api.jobs],
  cause: (s) => s.create(api.jobs, job).then(() => s.wait(3)),
  says,
  cure: (s) => s.remove(api.jobs, 'x', { propagationPolicy: 'Background' }).then(() => s.create(api.jobs, repaired)),
  hasProgressed: has('Complete'),
})

const proxy = { name: 'proxy', image: 'pause' }
const evict = (s) =>
  s.hand.client.raw({
    method: 'POST',
    path: `/api/v1/namespaces/${s.namespace}/pods/x-0/eviction`,
    headers: { 'content-type': 'application/json' },
    body: new TextEncoder().encode(
      JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'x-0' }, deleteOptions: { dryRun: ['All'] } }),
    ),
  })
const injections = []

await playTests(t, process.env.TROUPE_SEED ?? '1', {
  'why explains public stalls 1 to 10': together({
    'too little CPU': badContainer({ resources: { requests: { cpu: '999' } } }, /cpu allocatable, and the pod requests 999/),
    'a hostPort': badContainer({ ports: [{ containerPort: 80, hostPort: 8080 }] }, /holds hostPort 8080/, 2),
    'a wrong image': badContainer({ image: 'troupe-missing-image' }, /cannot start container c from image troupe-missing-image/),
    'a wrong selector': badService({ selector: { app: 'y' } }, /app=y matches no pod/),
    'a wrong targetPort': badService({ ports: [{ port: 80, targetPort: 81 }] }, /targetPort 81\/TCP, but its pods declare only 80/),
    'a webhook keeps a finalizer': {
      ask: [api.pods],
      async cause(s) {
        await s.create(api.pods, podOf('x'))
        await s.create(webhookConfigurations, webhookOf(s.namespace, 'UPDATE'))
        await s.wait(1)
        await s.remove(api.pods, 'x', { propagationPolicy: 'Foreground' })
      },
      says: /could not be written by garbage-collector-controller.*\n.*has the webhook.*\n.*Service x does not exist/,
      cure: (s) => s.remove(webhookConfigurations, s.namespace),
      hasProgressed: isGone,
    },
    'a missing StorageClass': badClaim(
      'fast',
      async () => {},
      /StorageClass fast does not exist \(named in spec.storageClassName of PersistentVolumeClaim x\)$/,
      (s) => s.create(api.storageClasses, classOf('fast')),
    ),
    'a wrong access mode': badClaim(
      'modes',
      (s) => s.create(api.persistentVolumes, volumeOf('modes', { accessModes: ['ReadOnlyMany'] })),
      /not bound.*\n.*modes does not fit: incompatible accessMode$/,
      (s) => s.patch(api.persistentVolumes, 'modes', volumeOf('modes')),
    ),
    'a Released volume': badClaim(
      'kept',
      (s) => s.create(api.persistentVolumes, volumeOf('kept', { claimRef: { namespace: s.namespace, name: 'x', uid: 'gone' } })),
      /not bound.*\n.*kept does not fit: it is Released/,
      (s) => s.patch(api.persistentVolumes, 'kept', { spec: { claimRef: null } }),
    ),
    'a misspelled provisioner': badClaim(
      'typo',
      (s) => s.create(api.storageClasses, classOf('typo', { provisioner: 'example.com/typo' })),
      /provisioner 'example.com\/typo'/,
      (s) => s.remove(api.storageClasses, 'typo').then(() => s.create(api.storageClasses, classOf('typo'))),
    ),
  }),

  'why explains those of public stalls 11 to 20 that stay in one namespace': together({
    "an orphan has the name of a StatefulSet's pod": {
      ask: [api.statefulSets],
      cause: (s) => s.create(api.pods, podOf('x-0')).then(() => s.create(api.statefulSets, workloadOf('x'))),
      says: /Pod x-0 .*does not control/,
      cure: (s) => s.remove(api.pods, 'x-0'),
      hasProgressed: hasReady(1),
    },
    'runAsNonRoot with an image that runs as root': badJob(
      jobOf({}, { image: 'busybox', securityContext: { runAsNonRoot: true } }),
      /runAsNonRoot and image will run as root/,
      jobOf({}, { image: 'busybox' }),
    ),
    'a proxy outlives the work of a Job': badJob(
      jobOf({}, {}, { containers: [{ name: 'c', image: 'c' }, proxy] }),
      /does not end while container proxy runs/,
      jobOf({}, {}, { initContainers: [{ ...proxy, restartPolicy: 'Always' }] }),
    ),
    "a finalizer in a Namespace's spec": {
      ask: [api.namespaces],
      cause: (s) =>
        s
          .create(api.namespaces, { spec: { finalizers: ['foregroundDeletion'] } })
          .then(() => s.remove(api.namespaces, 'x'))
          .then(() => s.wait(8)),
      says: /foregroundDeletion in spec.finalizers/,
      cure: async (s) =>
        s.hand.client.update(api.namespaces, { ...(await s.get(api.namespaces, 'x')), spec: {} }, { subresource: 'finalize' }),
      hasProgressed: isGone,
    },
    'a liveness probe fails before the program is up': {
      ...badContainer({}, /killed it: Liveness probe failed/),
      async cause(s) {
        const livenessProbe = { exec: { command: ['sleep', '5'] }, periodSeconds: 2 }
        await s.create(api.deployments, workloadOf('x', {}, { livenessProbe, readinessProbe: livenessProbe }))
        await s.wait(20)
      },
    },
  }),

  async 'why explains an autoscaler without a metrics server, one of public stalls 11 to 20'(t, given) {
    const s = await inNamespace(given)
    await s.create(api.deployments, workloadOf('x', {}, { resources: { requests: { cpu: '1m' } } }))
    await s.wait(2)
    await s.create(api.horizontalPodAutoscalers, {
      spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } },
    })
    await s.wait(16)
    t.match(await s.why(api.horizontalPodAutoscalers, 'x'), /cannot scale.*\n.*metrics-addon is not enabled/)
  },

  'why explains those of public stalls 11 to 20 that affect the whole cluster': inTurn({
    'the endpoints controller has stopped': {
      ask: [api.services],
      async cause(s) {
        await s.hand.supervisor.stopChild('endpoints-controller')
        await s.create(api.deployments, workloadOf('x'))
        await s.create(api.services, serviceOf())
      },
      says: /endpoints-controller is stopped/,
      cure: (s) => s.hand.supervisor.restart('endpoints-controller'),
      hasProgressed: (_, s) => s.get(api.endpoints, 'x'),
    },
    "minReadySeconds, and a controller's clock that is behind": {
      ask: [api.daemonSets],
      async cause(s) {
        injections.push(await s.inject({ type: 'clock-skew', actors: ['daemonset-controller'], offsetMs: -20_000 }))
        await s.create(api.daemonSets, workloadOf('x', { minReadySeconds: 1 }))
        await s.wait(5)
      },
      says: /daemonset-controller has its clock held back/,
      cure: () => injections.pop().heal(),
      hasProgressed: ({ status }) => status.numberAvailable,
    },
    "a DaemonSet's old pod is on a node that is down": {
      ask: [api.daemonSets],
      async cause(s) {
        await s.create(api.daemonSets, workloadOf('x', {}, {}, { terminationGracePeriodSeconds: 1 }))
        await s.wait(2)
        injections.push(await s.inject({ type: 'node-stop', nodes: ['node-1'], mode: 'all' }))
        await s.patch(api.daemonSets, 'x', templateWith({ image: 'new' }))
        await s.wait(60)
      },
      says: /Terminating.*\n.*node-1 is not ready.*\n.*kubelet-node-1 is stopped/,
      cure: () => injections.pop().heal(),
      hasProgressed: ({ status }) => status.updatedNumberScheduled && status.numberAvailable,
    },
    'a budget holds up a drain': {
      ask: [api.nodes, 'node-1'],
      async cause(s) {
        await s.create(api.statefulSets, workloadOf('x'))
        await s.create(api.podDisruptionBudgets, { spec: { minAvailable: 1, selector: {} } })
        await s.wait(8)
        await s.patch(api.nodes, 'node-1', { spec: { unschedulable: true } })
      },
      says: /cannot be evicted.*\n.*with minAvailable 1/,
      cure: (s) => s.remove(api.podDisruptionBudgets, 'x'),
      hasProgressed: (_, s) =>
        evict(s).then(
          () => true,
          () => false,
        ),
    },
  }),
})
