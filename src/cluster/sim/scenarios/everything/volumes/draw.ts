/**
 * Draws the lives of claims. Each has a class and perhaps a volume of its own, so nothing else decides what becomes of it. The traits are
 * dealt like cards, so that every run has each of them, and some lives get a second one.
 */
import type { Random } from '../../../../../base/random.js'
import { applyMergePatch } from '../../../../../kubernetes/api/patch/merge-patch.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../kubernetes/api/types/core-v1.js'
import type { StorageClass } from '../../../../../kubernetes/api/types/storage-v1.js'

export const builtIn = 'kubernetes.io/host-path'
export const localPath = 'rancher.io/local-path'
export const minikube = 'k8s.io/minikube-hostpath'
export const selectedNode = 'volume.kubernetes.io/selected-node'
export const provisionedBy = 'pv.kubernetes.io/provisioned-by'
export const boundByController = 'pv.kubernetes.io/bound-by-controller'
export const preResize = 'volume.alpha.kubernetes.io/pre-resize-capacity'
export const migratedTo = 'pv.kubernetes.io/migrated-to'
export const leftAlone = 'troupe.dev/external-provisioner'
export const external = 'disks.example.com'

const sequels = ['removed', 'unbound', 'taken', 'other policy', 'grown', 'spare', 'bound spare', 'provisioned spare', 'busy'] as const
/** What a user does to a bound volume. A spare is a second volume that is reserved for the claim. */
type Sequel = (typeof sequels)[number]

export interface Life {
  /** The name of all its objects. */
  readonly name: string
  readonly claim: PersistentVolumeClaim
  readonly class?: StorageClass
  readonly volume?: PersistentVolume
  /** Whether an unscheduled pod uses the claim. */
  readonly hasPod?: boolean
  readonly sequel?: Sequel
}

/** A merge patch of a life. */
type Trait = object

const annotated = (key: string, value: string): object => ({ metadata: { annotations: { [key]: value } } })
const claim = (spec: object): Trait => ({ claim: { spec } })
const volume = (spec: object): Trait => ({ volume: { spec } })
const waits = { class: { volumeBindingMode: 'WaitForFirstConsumer' } }
const scheduled = { ...waits, claim: annotated(selectedNode, 'node-1') }
const block = claim({ volumeMode: 'Block' })
const shared = claim({ accessModes: ['ReadWriteMany'] })
const selecting = claim({ selector: { matchLabels: { app: 'absent' } } })
const sized = (storage: string): Trait => claim({ resources: { requests: { storage } } })
const powerLoss = (value: string): Trait => ({ class: { parameters: { powerLoss: value } } })

const ofAnyProvisioner: readonly Trait[] = [
  block,
  claim({ dataSource: { kind: 'PersistentVolumeClaim', name: 'absent' } }),
  { class: { mountOptions: ['ro'] } },
  { class: { reclaimPolicy: 'Retain' } },
  { class: { parameters: { nodeAffinityKey: 'zone' } } },
  scheduled,
]

const ofBuiltIn: readonly Trait[] = [
  ...ofAnyProvisioner,
  ...[waits, { ...waits, hasPod: true }, { class: null }, claim({ storageClassName: '' })],
  ...[external, 'kubernetes.io/other', minikube].map((provisioner) => ({ class: { provisioner } })),
  ...['false', 'perhaps'].map(powerLoss),
  ...[sized('1Mi'), sized('1Ti'), sized('2Ti'), shared, block].map((trait) => ({ ...trait, ...powerLoss('true') })),
]

const ofLocalPath: readonly Trait[] = [
  ...ofAnyProvisioner,
  selecting,
  ...[shared, { class: { parameters: { nodeAffinityKey: 'zone' } } }].map((trait) => applyMergePatch(scheduled, trait) as Trait),
  ...['local', 'other'].map((type) => ({ claim: annotated('volumeType', type) })),
  ...[annotated('defaultVolumeType', 'Local'), annotated('userPattern', 'a'), annotated(leftAlone, 'true')].map((one) => ({ class: one })),
]

function staticTraitsOf(name: string): Trait[] {
  const reserved = (claimName: string): Trait => volume({ claimRef: { namespace: 'default', name: claimName } })
  const named = claim({ volumeName: name })
  const deleted = (source: object): Trait => volume({ persistentVolumeReclaimPolicy: 'Delete', hostPath: null, ...source })
  const attributes = { volumeAttributesClassName: 'fast' }
  const csi = { csi: { driver: external, volumeHandle: name } }
  return [
    ...[reserved(name), reserved('other'), named, { ...named, volume: null }, waits, selecting],
    ...[reserved(name), reserved('other'), volume({ storageClassName: 'other' })].map((trait) => ({ ...trait, ...named })),
    ...[waits, block].map((trait) => ({ ...trait, ...reserved(name) })),
    ...[csi, { hostPath: { path: '/data' } }, { hostPath: { path: `/tmp/${name}` } }].map(deleted),
    ...[provisionedBy, migratedTo].map((key) =>
      applyMergePatch(deleted({ hostPath: { path: '/data' } }), { volume: annotated(key, external) }),
    ),
    volume({ persistentVolumeReclaimPolicy: 'Recycle' }),
    { volume: annotated(preResize, '1500Mi') },
    { ...claim(attributes), ...volume({ ...attributes, hostPath: null, ...csi }) },
  ] as Trait[]
}

export function plainLife(name: string, provisioner: string): Life {
  const metadata = { name }
  const spec = { storageClassName: name, accessModes: ['ReadWriteOnce' as const] }
  return {
    name,
    class: { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, provisioner },
    claim: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: { ...spec, resources: { requests: { storage: '1Gi' } } } },
  }
}

const withTraits = (life: Life, ...traits: Trait[]): Life => traits.reduce<Life>((one, trait) => applyMergePatch(one, trait) as Life, life)

function staticLife(name: string, index: number): Life {
  const spec = { storageClassName: name, accessModes: ['ReadWriteOnce'], capacity: { storage: '2Gi' }, hostPath: { path: `/data/${name}` } }
  const traits = [{ volume: { metadata: { name }, spec } }, staticTraitsOf(name)[index] ?? {}]
  return withTraits(plainLife(name, 'kubernetes.io/no-provisioner'), ...traits)
}

export function drawLives(random: Random): Life[] {
  const deal = (label: string, provisioner: string, traits: readonly Trait[]): Life[] =>
    traits.map((trait, i) =>
      withTraits(plainLife(`${label}-${i}`, provisioner), random.chance(0.15) ? random.pick(ofAnyProvisioner) : {}, trait),
    )
  const varied = [
    ...deal('built-in', builtIn, ofBuiltIn),
    ...deal('local-path', localPath, ofLocalPath),
    ...staticTraitsOf('').map((_, i) => staticLife(`static-${i}`, i)),
  ]
  const changed = sequels.map((sequel, i) => {
    const life = sequel === 'busy' || random.chance(0.7) ? plainLife(`changed-${i}`, builtIn) : staticLife(`changed-${i}`, -1)
    return { ...life, sequel }
  })
  // Its class becomes the default later.
  const unclassed = withTraits(plainLife('unclassed', builtIn), claim({ storageClassName: null }))
  return [...varied.map((life) => (random.chance(0.25) ? { ...life, sequel: random.pick(sequels) } : life)), ...changed, unclassed]
}
