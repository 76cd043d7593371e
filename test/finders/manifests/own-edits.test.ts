/** The check edits and adds objects to rehearse them. A refusal that only such an edit causes is no finding, and does not end the run. */
import t from 'tap'
import { affinity, autoscaler, object, workload } from './objects.js'
import { rehearse } from './rehearse.js'
import { claim, job } from './release-objects.js'

const mounting = workload('db', {
  pod: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] },
  container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
})
const reading = (...keys) =>
  workload('web', {
    container: { env: keys.map((key, i) => ({ name: `V${i}`, valueFrom: { configMapKeyRef: { name: 'filled', key } } })) },
  })
const filled = object('v1', 'ConfigMap', 'filled', { immutable: true })
const fast = object('storage.k8s.io/v1', 'StorageClass', 'fast', { provisioner: 'example.com/disk' })
const volume = object('v1', 'PersistentVolume', 'disk', {
  spec: { accessModes: ['ReadWriteMany'], capacity: { storage: '1Gi' }, hostPath: { path: '/data' } },
})
const ofVolume = (volumeName) => claim('data', '1Gi', { volumeName })
const limited = (bounds) => object('v1', 'LimitRange', 'sizes', { spec: { limits: [{ type: 'PersistentVolumeClaim', ...bounds }] } })
const nearDb = job('import', { pod: affinity('podAffinity', 'db') })

/** Each case has the manifests, those of the upgrade, and the findings. */
const cases = {
  'a long generateName': [[{ ...job(''), metadata: { generateName: 'a'.repeat(62) } }]],
  'an assumed claim under a minimum size': [[mounting, limited({ min: { storage: '5Gi' } })]],
  'an assumed claim under a maximum size': [[mounting, limited({ max: { storage: '5Mi' } })]],
  'an invalid key of an empty ConfigMap': [[reading('a b'), filled], undefined, ['refused web']],
  'a further key of an empty ConfigMap': [
    [reading('a'), filled],
    [reading('a', 'b'), filled],
  ],
  'a class that only the upgrade uses': [
    [workload('web'), fast],
    [mounting, claim('data', '1Gi', { storageClassName: 'fast' }), fast],
  ],
  'a volume that only the upgrade has': [
    [mounting, ofVolume('disk')],
    [mounting, ofVolume('disk'), volume],
  ],
  'an affinity that only the upgrade meets': [[nearDb], [nearDb, workload('db')]],
  "the user's own change of an adapted field": [
    [mounting, ofVolume('other')],
    [mounting, ofVolume('disk'), volume],
    ['upgrade-refused data'],
  ],
}

for (const [title, [input, upgradeTo, expected = []]] of Object.entries(cases))
  t.test(title, async (t) => t.same((await rehearse(input, { upgradeTo, steps: ['install', 'validate'] })).found, expected))

t.test('an autoscaler that may scale to zero', async (t) => {
  const idle = autoscaler('web', 0, 1)
  idle.spec.metrics = [{ type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } } }]
  const { found } = await rehearse([workload('web', { replicas: 1 }), idle], { kubernetesVersion: '1.37', steps: ['reapply'] })
  t.same(found, [])
})
