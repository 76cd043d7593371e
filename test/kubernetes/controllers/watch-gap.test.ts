/** An object changes and is deleted while its watch is broken. What it held must still be released. */
import t from 'tap'
import { jobController } from '../../../src/kubernetes/controllers/job/controller.js'
import { persistentVolumeBinderController } from '../../../src/kubernetes/controllers/persistentvolume-binder/controller.js'
import { claimProtectionController } from '../../../src/kubernetes/controllers/persistentvolumeclaim-protection/controller.js'
import { resourceClaimController } from '../../../src/kubernetes/controllers/resourceclaim/controller.js'
import { serviceAccountTokenController } from '../../../src/kubernetes/controllers/serviceaccount-token/controller.js'
import { createControllerHarness, writeWithStatus } from '../../support/controller-harness.js'

const holder = { name: 'holder', namespace: 'default' }
const held = { name: 'held', namespace: 'default' }
const containers = [{ name: 'c', image: 'i' }]
const accessModes = ['ReadWriteOnce']
const size = { storage: '1Gi' }
const specs = {
  pods: { nodeName: 'a', containers, volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'held' } }] },
  persistentvolumeclaims: { accessModes, resources: { requests: size } },
  'jobs.batch': { suspend: true, template: { spec: { containers, restartPolicy: 'Never' } } },
}
const reservation = {
  controller: resourceClaimController,
  holders: 'pods',
  collection: 'resourceclaims.resource.k8s.io',
  make: (uid) => ({ metadata: held, spec: {}, status: { allocation: {}, reservedFor: [{ resource: 'pods', name: 'holder', uid }] } }),
  isHeld: (claim) => claim.status?.reservedFor,
}
const cases = {
  'a device claim of an unseen pod': reservation,
  "a device claim that the pod's cached status does not name": { ...reservation, isCached: true },
  'a deleted volume claim': {
    controller: claimProtectionController,
    holders: 'pods',
    collection: 'persistentvolumeclaims',
    make: () => ({ metadata: { ...held, finalizers: ['kubernetes.io/pvc-protection'] }, spec: specs.persistentvolumeclaims }),
    isDeleted: true,
    isHeld: (claim) => claim?.metadata.finalizers?.length,
  },
  'a volume': {
    controller: persistentVolumeBinderController,
    holders: 'persistentvolumeclaims',
    collection: 'persistentvolumes',
    make: (uid) => ({
      metadata: { name: 'held' },
      spec: {
        accessModes,
        capacity: size,
        hostPath: { path: '/data' },
        claimRef: { ...holder, uid },
        persistentVolumeReclaimPolicy: 'Retain',
      },
    }),
    isHeld: (volume) => volume.status?.phase !== 'Released',
  },
  "a Job's pod": {
    controller: jobController,
    holders: 'jobs.batch',
    collection: 'pods',
    make(uid) {
      const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'holder', uid, controller: true }]
      return { metadata: { ...held, ownerReferences, finalizers: ['batch.kubernetes.io/job-tracking'] }, spec: { containers } }
    },
    isHeld: ({ metadata }) => metadata.finalizers?.length,
  },
  'a token': {
    controller: serviceAccountTokenController,
    holders: 'serviceaccounts',
    collection: 'secrets',
    make: () => ({
      metadata: { ...held, annotations: { 'kubernetes.io/service-account.name': 'holder' } },
      type: 'kubernetes.io/service-account-token',
      data: { token: 'eA==' },
    }),
    isHeld: Boolean,
  },
}

for (const [name, { controller, holders, collection, make, isHeld, isCached, isDeleted }] of Object.entries(cases))
  t.test(name, async (t) => {
    let delayMs = 1
    const { api, start, run, stop } = createControllerHarness(name, { watchDelayMs: () => delayMs })
    t.teardown(stop)
    start(controller, { settings: { rootCa: 'ca' } })
    await run(1_000)
    delayMs = isCached ? 1 : 1e9
    const { uid } = (await api.put(holders, { metadata: holder, spec: specs[holders] })).metadata
    await run(0)
    delayMs = 1
    const object = make(uid)
    await writeWithStatus(api, collection, object)
    if (isDeleted) await api.remove(collection, 'default/held')
    await run(12_000)
    t.ok(isHeld(api.all(collection)[0]))
    api.cutWatches()
    await api.remove(holders, 'default/holder')
    await api.compact()
    await run(12_000)
    t.notOk(isHeld(api.all(collection)[0]))
  })

for (const isReserved of [false, true])
  t.test(`a pod that ends releases the ${isReserved ? 'reserved' : 'empty'} claim of a failed binding, which it never named`, async (t) => {
    const { api, start, run, stop } = createControllerHarness('stray claim')
    t.teardown(stop)
    start(resourceClaimController)
    const pod = await api.put('pods', { metadata: holder, spec: { nodeName: 'a', containers } })
    const { uid } = pod.metadata
    const metadata = { ...held, ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'holder', uid, controller: true }] }
    await writeWithStatus(api, reservation.collection, { ...(isReserved ? reservation.make(uid) : { spec: {} }), metadata })
    await run(1_000)
    t.equal(api.all(reservation.collection).length, 1)
    await writeWithStatus(api, 'pods', { ...pod, status: { phase: 'Failed' } })
    await run(1_000)
    t.strictSame(api.all(reservation.collection), [])
  })
