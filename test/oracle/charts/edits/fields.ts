/** Edits of single fields: mutable ones, immutable ones, and invalid values. */
import type { Manifest } from '../draft.js'
import { type Edit, podOf, titleOf, workloadKinds } from './edit.js'

type Change = [description: string, kinds: string[], change: (object: Manifest) => unknown]

const set = Object.assign
const containerOf = (workload: Manifest) => podOf(workload).containers[0]
const append = (holder: Manifest, field: string, ...items: unknown[]) => set(holder, { [field]: [...(holder[field] ?? []), ...items] })
const podKinds = [...workloadKinds, 'Job']
const variable = { name: 'EDITED', value: 'x' }
const claim = { metadata: { name: 'edited' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }

function extendSelector({ spec }: Manifest): void {
  spec.selector.matchLabels.edited = 'x'
  spec.template.metadata.labels.edited = 'x'
}

function flipPodManagement({ spec }: Manifest): void {
  spec.podManagementPolicy = spec.podManagementPolicy === 'Parallel' ? 'OrderedReady' : 'Parallel'
}

const changes: Change[] = [
  ['change the image', podKinds, (object) => set(containerOf(object), { image: 'example.com/edited:2' })],
  ['set two replicas', ['Deployment', 'StatefulSet'], ({ spec }) => set(spec, { replicas: 2 })],
  ['set minReadySeconds', workloadKinds, ({ spec }) => set(spec, { minReadySeconds: 20 })],
  ['add a pod label', workloadKinds, ({ spec }) => set(spec.template.metadata.labels, { edited: 'x' })],
  ['add a port', ['Service'], ({ spec }) => append(spec, 'ports', { name: 'edited', port: 7654 })],
  ['set the type NodePort', ['Service'], ({ spec }) => set(spec, { type: 'NodePort' })],
  ['set the strategy Recreate', ['Deployment'], ({ spec }) => set(spec, { strategy: { type: 'Recreate' } })],

  ['extend the selector', workloadKinds, extendSelector],
  ['change serviceName', ['StatefulSet'], ({ spec }) => set(spec, { serviceName: 'edited' })],
  ['change podManagementPolicy', ['StatefulSet'], flipPodManagement],
  ['add a claim template', ['StatefulSet'], ({ spec }) => append(spec, 'volumeClaimTemplates', claim)],
  ['toggle clusterIP: None', ['Service'], ({ spec }) => set(spec, { clusterIP: spec.clusterIP ? undefined : 'None' })],
  ['change roleRef', ['RoleBinding', 'ClusterRoleBinding'], ({ roleRef }) => set(roleRef, { kind: 'ClusterRole', name: 'view' })],
  ['change the type', ['Secret'], (secret) => set(secret, { type: 'example.com/edited' })],
  ['shrink the request', ['PersistentVolumeClaim'], ({ spec }) => set(spec.resources.requests, { storage: '1Mi' })],

  ['repeat a variable', podKinds, (object) => append(containerOf(object), 'env', variable, variable)],
  ['use a number as a variable', podKinds, (object) => append(containerOf(object), 'env', { ...variable, value: 1 })],
  ['add an unknown field', [...podKinds, 'Service'], ({ spec }) => set(spec, { edited: true })],
  [
    'mount an undefined volume',
    podKinds,
    (object) => append(containerOf(object), 'volumeMounts', { name: 'edited', mountPath: '/edited' }),
  ],
  ['probe an undefined port', workloadKinds, (object) => set(containerOf(object), { readinessProbe: { httpGet: { port: 'edited' } } })],
  [
    'run as root, and forbid that',
    podKinds,
    (object) => set(containerOf(object), { securityContext: { runAsNonRoot: true, runAsUser: 0 } }),
  ],
  ['set a node port out of range', ['Service'], ({ spec }) => set(spec, { type: 'NodePort', ports: [{ ...spec.ports[0], nodePort: 80 }] })],
]

const changeField: Edit['apply'] = (draft, random) => {
  const [description, kinds, change] = random.pick(changes)
  const object = random.pick(draft.objects(...kinds))
  if (!object) return undefined
  change(object)
  return `in ${titleOf(object)}, ${description}`
}

export const fieldEdits: Edit[] = [{ apply: changeField, weight: 36, inBoth: 0.15 }]
