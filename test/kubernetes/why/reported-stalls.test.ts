/**
 * Numbers 21 to 30 of the publicly described stalls that test/bench/methods.md lists with their sources, on two nodes. A stall is a situation in
 * which an object makes no progress, and `why` must name its cause. stalls.ts defines the format of the cases. The manifests are our own.
 */
import t from 'tap'
import { authority } from '../../../src/cluster/sim/scenarios/controllers/credentials.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { createRequest } from '../../support/certificate-request.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { claimOf, classOf, has, hasReady, inTurn, isGone, jobOf, mounting, type Scene, templateWith, together, volumeOf } from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)

const { request } = await createRequest('CN=x')

async function requestAndApprove(s: Scene, usage: string): Promise<void> {
  const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['digital signature', usage] }
  await s.create(api.certificateSigningRequests, { spec })
  await s.patch(api.certificateSigningRequests, 'x', { status: { conditions: [{ type: 'Approved', status: 'True' }] } }, 'approval')
}

const widgets = api.resourceType('example.com/v1', 'widgets', 'Widget', true)
const widgetDefinition = {
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
}
const initializedBy = (command: string) => podOf('x', {}, { initContainers: [{ name: 'setup', image: 'busybox', command: [command] }] })

const independent = together({
  "a StatefulSet's image was corrected, but its broken pod stays": {
    ask: [api.statefulSets],
    async cause(s) {
      await s.create(api.statefulSets, workloadOf('x', { replicas: 2 }, { image: 'troupe-missing-image' }))
      await s.wait(3)
      await s.patch(api.statefulSets, 'x', templateWith({}))
    },
    says: /newer template than Pod x-0.*until you delete it/,
    cure: (s) => s.remove(api.pods, 'x-0'),
    hasProgressed: hasReady(2),
  },
  'nothing can expand an NFS volume': {
    ask: [api.persistentVolumeClaims],
    async cause(s) {
      await s.create(api.storageClasses, classOf('nfs', { provisioner: 'example.com/nfs', allowVolumeExpansion: true }))
      await s.create(api.persistentVolumes, volumeOf('nfs', { hostPath: undefined, nfs: { server: 'nfs.invalid', path: '/' } }))
      await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'nfs' }))
      await s.wait(3)
      await s.patch(api.persistentVolumeClaims, 'x', { spec: { resources: { requests: { storage: '2Gi' } } } })
    },
    says: /1Gi of the requested 2Gi: waiting for an external controller/,
    // The test acts as the missing resizer.
    async cure(s) {
      await s.patch(api.persistentVolumes, 'nfs', { spec: { capacity: { storage: '2Gi' } } })
      await s.patch(api.persistentVolumeClaims, 'x', { status: { capacity: { storage: '2Gi' } } }, 'status')
    },
    hasProgressed: ({ status }) => status.capacity.storage === '2Gi',
  },
  'a client signer is asked for a server certificate': {
    ask: [api.certificateSigningRequests],
    cause: (s) => requestAndApprove(s, 'server auth'),
    says: /invalid usage for client certificate: server auth/,
    cure: (s) => s.remove(api.certificateSigningRequests, 'x').then(() => requestAndApprove(s, 'client auth')),
    hasProgressed: ({ status }) => status.certificate,
  },
  'a volume is deleted before its claim and pod': {
    ask: [api.persistentVolumes, 'used'],
    async cause(s) {
      await s.create(api.persistentVolumes, volumeOf('used'))
      await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'used' }))
      await s.create(api.pods, mounting({ persistentVolumeClaim: { claimName: 'x' } }))
      await s.wait(5)
      await s.remove(api.persistentVolumes, 'used')
      await s.remove(api.persistentVolumeClaims, 'x')
    },
    says: /pv-protection\n.*pvc-protection\n.*Pod .*x uses the claim/,
    cure: (s) => s.remove(api.pods, 'x'),
    hasProgressed: isGone,
  },
  'a mounted Secret is missing': {
    ask: [api.pods],
    cause: (s) => s.create(api.pods, mounting({ secret: { secretName: 'x' } })),
    says: /Secret x does not exist/,
    cure: (s) => s.create(api.secrets, {}),
    hasProgressed: has('Ready'),
  },
  'an init container fails': {
    ask: [api.pods],
    cause: (s) => s.create(api.pods, initializedBy('false')).then(() => s.wait(5)),
    says: /container setup .*exited with code 1/,
    cure: (s) => s.remove(api.pods, 'x').then(() => s.create(api.pods, initializedBy('true'))),
    hasProgressed: has('Ready'),
  },
  'a quota requires limits that the pods do not set': {
    ask: [api.deployments],
    async cause(s) {
      await s.create(api.resourceQuotas, { spec: { hard: { 'limits.cpu': '4' } } })
      await s.wait(2)
      await s.create(api.deployments, workloadOf('x'))
    },
    says: /must specify limits.cpu.*\n.*ResourceQuota x requires/,
    cure: (s) => s.patch(api.deployments, 'x', templateWith({ resources: { limits: { cpu: '10m' } } })),
    hasProgressed: hasReady(1),
  },
  "a custom resource's finalizer outlives its operator": {
    ask: [api.customResourceDefinitions, 'widgets.example.com'],
    async cause(s) {
      await s.create(api.customResourceDefinitions, widgetDefinition)
      await s.wait(2)
      await s.create(widgets, { metadata: { finalizers: ['example.com/cleanup'] } })
      await s.remove(api.customResourceDefinitions, 'widgets.example.com')
    },
    says: /Widget .*held by the finalizer example.com\/cleanup/,
    cure: (s) => s.patch(widgets, 'x', { metadata: { finalizers: null } }),
    hasProgressed: isGone,
  },
})

const clusterWide = inTurn({
  "the controller was down past a CronJob's starting deadline": {
    ask: [api.cronJobs],
    async cause(s) {
      const nowMs = Date.parse((await s.get(api.namespaces, s.namespace)).metadata.creationTimestamp)
      const due = new Date(Math.ceil((nowMs + 5000) / 60_000) * 60_000)
      const schedule = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`
      await s.create(api.cronJobs, { spec: { schedule, timeZone: 'UTC', startingDeadlineSeconds: 10, jobTemplate: jobOf() } })
      await s.wait(1)
      await s.hand.supervisor.stopChild('cronjob-controller')
      await s.wait((due.getTime() - nowMs) / 1000 + 12)
      await s.hand.supervisor.restart('cronjob-controller')
    },
    says: /has not started its run.*startingDeadlineSeconds of 10 have passed/,
    cure: (s) => s.patch(api.cronJobs, 'x', { spec: { startingDeadlineSeconds: 600 } }),
    hasProgressed: ({ status }) => status?.lastScheduleTime,
  },
  'a taint keeps a DaemonSet off some nodes': {
    ask: [api.daemonSets],
    async cause(s) {
      await s.patch(api.nodes, 'node-2', { spec: { taints: [{ key: 'dedicated', effect: 'NoSchedule' }] } })
      await s.create(api.daemonSets, workloadOf('x'))
      await s.wait(3)
    },
    says: /wants no pod on node-2\n.*has the taint dedicated:NoSchedule/,
    cure: (s) => s.patch(api.daemonSets, 'x', { spec: { template: { spec: { tolerations: [{ operator: 'Exists' }] } } } }),
    hasProgressed: hasReady(2),
  },
})

/** Component settings that add a CA for certificate signing requests. A simulated cluster has none by default. */
const withSigner = {
  apiServer: {},
  hasScheduler: true,
  hasKubelets: true,
  hasProxies: false,
  hasDns: false,
  controllersOff: [],
  controllerSettings: {},
  signing: { all: authority() },
  workers: {},
  scheduler: {},
  kubelet: {},
}

await playTests(
  t,
  process.env.TROUPE_SEED ?? '1',
  { 'in one namespace each': independent, 'across the cluster': clusterWide },
  2,
  withSigner,
)
