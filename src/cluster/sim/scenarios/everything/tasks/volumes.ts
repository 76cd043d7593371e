/** Tasks that take volumes and claims through the binder's states. */
import * as api from '../../../../../kubernetes/client/resources.js'
import { namespace, type User } from '../../controllers/user.js'

const accessModes = ['ReadWriteOnce']

const createVolume = (user: User, name: string, storage: string, more: object = {}): Promise<void> =>
  user.create(
    api.persistentVolumes,
    name,
    { spec: { storageClassName: 'manual', accessModes, capacity: { storage }, hostPath: { path: `/data/${name}` }, ...more } },
    { labels: { static: 'true' } },
  )

const createClaim = (user: User, name: string, storage: string, more: object = { storageClassName: 'manual' }): Promise<void> =>
  user.create(api.persistentVolumeClaims, name, { spec: { accessModes, resources: { requests: { storage } }, ...more } })

const expectVolume = (user: User, name: string, phase: string): Promise<void> =>
  user.expect(api.persistentVolumes, name, `is ${phase}`, ({ status }) => status?.phase === phase)

/** Resolves with the name of the claim's volume, once the two refer to each other. */
async function expectBound(user: User, name: string): Promise<string> {
  let volumeName = ''
  await user.retry(`PersistentVolumeClaim ${name} is bound`, async () => {
    const claim = await user.sim.client.get(api.persistentVolumeClaims, name, { namespace })
    volumeName = claim.spec?.volumeName ?? ''
    if (claim.status?.phase !== 'Bound') return false
    const { spec, status } = await user.sim.client.get(api.persistentVolumes, volumeName)
    const hasCapacity = claim.status.capacity?.['storage'] === spec?.capacity?.['storage']
    return status?.phase === 'Bound' && spec?.claimRef?.uid === claim.metadata.uid && hasCapacity
  })
  return volumeName
}

/** Two claims fit the same volume. After the first is deleted, the second may bind only once the user has cleared the volume's claimRef. */
async function retainAndReuse(user: User): Promise<void> {
  await createVolume(user, 'large', '5Gi')
  await createVolume(user, 'tiny', '1Mi')
  await createClaim(user, 'first', '2Gi')
  await expectBound(user, 'first')
  await createClaim(user, 'second', '2Gi')
  await user.delete(api.persistentVolumeClaims, 'first')
  await expectVolume(user, 'large', 'Released')
  await user.expect(api.persistentVolumeClaims, 'second', 'is pending', ({ status }) => status?.phase === 'Pending')
  await user.patch(api.persistentVolumes, 'large', { spec: { claimRef: null } })
  await expectBound(user, 'second')
  await expectVolume(user, 'tiny', 'Available')
}

/** Checks pre-binding by a claim's volumeName and by a volume's claimRef. Other claims that fit those volumes must stay pending. */
async function reservations(user: User): Promise<void> {
  await createClaim(user, 'chooser', '1Gi', { storageClassName: 'named', volumeName: 'chosen' })
  await createVolume(user, 'reserved', '1Gi', { storageClassName: 'named', claimRef: { namespace, name: 'invited' } })
  await createVolume(user, 'chosen', '1Gi', { storageClassName: 'named' })
  await expectBound(user, 'chooser')
  await createClaim(user, 'rival', '1Gi', { storageClassName: 'named' })
  await createClaim(user, 'intruder', '1Gi', { storageClassName: 'named', volumeName: 'chosen' })
  await createClaim(user, 'invited', '1Gi', { storageClassName: 'named' })
  await expectBound(user, 'invited')
  await user.delete(api.persistentVolumes, 'chosen')
  await user.release(api.persistentVolumes, 'chosen')
  await user.expect(api.persistentVolumeClaims, 'chooser', 'is lost', ({ status }) => status?.phase === 'Lost')
  for (const name of ['rival', 'intruder'])
    await user.expect(api.persistentVolumeClaims, name, 'is pending', ({ status }) => status?.phase === 'Pending')
}

/** Provisions volumes for two claims, one of them created before its StorageClass. Then checks the reclaim policies Delete and Retain. */
async function provisioning(user: User): Promise<void> {
  await createClaim(user, 'early', '1Gi', { storageClassName: 'instant' })
  await user.create(api.storageClasses, 'instant', { provisioner: 'kubernetes.io/host-path' })
  await createClaim(user, 'late', '1Gi', { storageClassName: 'instant' })
  const deleted = await expectBound(user, 'early')
  const kept = await expectBound(user, 'late')
  await user.patch(api.persistentVolumes, kept, {
    metadata: { labels: { static: 'true' } },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  })
  for (const name of ['early', 'late']) await user.delete(api.persistentVolumeClaims, name)
  await user.expectGone(api.persistentVolumes, deleted)
  await expectVolume(user, kept, 'Released')
  await user.delete(api.persistentVolumes, kept)
  await user.expectGone(api.persistentVolumes, kept)
}

const csi = { hostPath: undefined, csi: { driver: 'disks.example.com', volumeHandle: 'handle' } }

/**
 * The expected phase of a static volume after its claim is deleted. No built-in plugin can delete or recycle these volumes, and no CSI
 * driver runs.
 */
const reclaims = [
  { policy: 'Retain', source: csi, phase: 'Released' },
  { policy: 'Delete', source: csi, phase: 'Released' },
  { policy: 'Recycle', source: csi, phase: 'Failed' },
  { policy: 'Delete', source: {}, phase: 'Failed' },
]

async function reclaiming(user: User): Promise<void> {
  const useAndRelease = async ({ policy, source, phase }: (typeof reclaims)[number], i: number): Promise<void> => {
    const name = `reclaimed-${i}`
    await createVolume(user, name, '1Gi', { storageClassName: name, persistentVolumeReclaimPolicy: policy, ...source })
    await createClaim(user, name, '1Gi', { storageClassName: name })
    await expectBound(user, name)
    await user.delete(api.persistentVolumeClaims, name)
    await expectVolume(user, name, phase)
  }
  await Promise.all(reclaims.map(useAndRelease))
}

/** Creates claims that nearly fit a volume or a provisioner, and checks that they stay pending. */
async function misfits(user: User): Promise<void> {
  const storageClassName = 'picky'
  const hostPath = { provisioner: 'kubernetes.io/host-path' }
  const classes = {
    'unknown-plugin': { provisioner: 'kubernetes.io/unknown' },
    'mount-options': { ...hostPath, mountOptions: ['ro'] },
    'no-consumer': { ...hostPath, volumeBindingMode: 'WaitForFirstConsumer' },
  }
  const claims = {
    ...Object.fromEntries(Object.keys(classes).map((name) => [name, { storageClassName: name }])),
    'too-large': { storageClassName, volumeName: 'picky', resources: { requests: { storage: '2Gi' } } },
    'other-access': { storageClassName, accessModes: ['ReadWriteMany'] },
    'other-labels': { storageClassName, selector: { matchLabels: { static: 'false' } } },
    'other-mode': { storageClassName, volumeMode: 'Block' },
  }
  await Promise.all([
    createVolume(user, 'picky', '1Gi', { storageClassName }),
    createVolume(user, 'other-mode', '1Gi', { storageClassName, claimRef: { namespace, name: 'other-mode' } }),
    ...Object.entries(classes).map(([name, fields]) => user.create(api.storageClasses, name, fields)),
    ...Object.entries(claims).map(([name, spec]) => createClaim(user, name, '1Gi', spec)),
  ])
  await createClaim(user, 'fitting', '1Gi', { storageClassName })
  await expectBound(user, 'fitting')
  await user.pause(6_000)
  for (const name of Object.keys(claims))
    await user.expect(
      api.persistentVolumeClaims,
      name,
      'has no volume',
      ({ metadata, status }) => status?.phase === 'Pending' && !metadata.annotations?.['pv.kubernetes.io/bind-completed'],
    )
}

const asDefault = (isDefault: boolean) => ({ annotations: { 'storageclass.kubernetes.io/is-default-class': String(isDefault) } })

/**
 * A claim without a class must get a default class that is created later. The task then acts as an external provisioner that creates two
 * volumes for the claim, and the binder must free the surplus one.
 */
async function externalProvisioner(user: User): Promise<void> {
  const { client } = user.sim
  const name = 'classless'
  const storageClassName = 'outside'
  const provisioner = 'disks.example.com'
  let uid = ''
  await user.retry('have no default class', async () => {
    for (const { metadata } of (await client.list(api.storageClasses)).items)
      if (metadata.annotations) await user.patch(api.storageClasses, metadata.name, { metadata: asDefault(false) })
    return true
  })
  // An API server or a binder that lags still gives the claim the former default class. The claim is then created again.
  await user.retry(`PersistentVolumeClaim ${name} has the new default class`, async () => {
    await createClaim(user, name, '1Gi', { selector: { matchLabels: { for: name } } })
    await user.create(api.storageClasses, storageClassName, { provisioner }, asDefault(true))
    const { metadata, spec } = await client.get(api.persistentVolumeClaims, name, { namespace })
    uid = metadata.uid ?? ''
    if (spec?.storageClassName && spec.storageClassName !== storageClassName) await user.delete(api.persistentVolumeClaims, name)
    return spec?.storageClassName === storageClassName
  })
  await user.expect(
    api.persistentVolumeClaims,
    name,
    'names its provisioner',
    ({ metadata }) => metadata.annotations?.['volume.kubernetes.io/storage-provisioner'] === provisioner,
  )
  const spec = { storageClassName, claimRef: { namespace, name, uid }, ...csi }
  await createVolume(user, 'provided', '1Gi', spec)
  await expectBound(user, name)
  await createVolume(user, 'surplus', '1Gi', spec)
  await user.expect(
    api.persistentVolumes,
    'surplus',
    'is unbound',
    ({ spec, status }) => status?.phase === 'Available' && !spec?.claimRef?.uid,
  )
}

export const volumeTasks = [retainAndReuse, reservations, provisioning, reclaiming, misfits, externalProvisioner]
