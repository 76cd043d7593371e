/**
 * Takes claims through their lives before the faults begin, and compares them with the model whenever the cluster has settled. Without
 * faults no cache is stale and no Event is lost, so the outcome is exact. The generated workload of volumes then covers the races.
 */
import { createRandom } from '../../../../../base/random.js'
import { canonicalJson } from '../../../../../kubernetes/api/meta/equality.js'
import type { Event, PersistentVolume, PersistentVolumeClaim } from '../../../../../kubernetes/api/types/core-v1.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { template, User } from '../../controllers/user.js'
import { mustHold } from '../../scenario.js'
import type { CommitLogInvariant } from '../invariants.js'
import type { Run } from '../run.js'
import { boundByController, builtIn, drawLives, external, type Life, plainLife, provisionedBy } from './draw.js'
import { drawInstallations, type Installation, type Presence } from './installations.js'
import { afterCreation, afterDeletion, afterSequel, ownFolderMode, type Summary, type VolumeSummary } from './model.js'

const invariant: CommitLogInvariant = 'DesiredStateReached'
const isDefault = 'storageclass.kubernetes.io/is-default-class'
const installed = 'provisioner'

type Parts = Pick<Run, 'sim' | 'log'>
type Step = 'create' | 'change' | 'delete' | 'freeFolder'

function summaryOfVolume({ metadata: { annotations = {}, finalizers }, spec = {}, status }: PersistentVolume): VolumeSummary {
  const [term] = spec.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions ?? []
  const affinity = term && `${term.key}=${term.values ?? ''}`
  const traits = [
    spec.local ? 'local' : 'hostPath',
    affinity,
    annotations['troupe.dev/provisioned-for'],
    'troupe.dev/power-loss' in annotations,
  ]
  return {
    phase: status?.phase,
    reference: spec.claimRef && (spec.claimRef.uid ? 'bound' : 'reserved'),
    isChosen: boundByController in annotations,
    policy: spec.persistentVolumeReclaimPolicy,
    isHeld: finalizers?.includes('kubernetes.io/pv-controller') ?? false,
    capacity: spec.capacity?.['storage'],
    traits: annotations[provisionedBy] === builtIn ? traits.join() : undefined,
  }
}

function summaryOfClaim({ metadata: { annotations = {} }, spec, status }: PersistentVolumeClaim): Summary['claim'] {
  return {
    phase: status?.phase,
    class: spec?.storageClassName,
    provisioner: annotations['volume.kubernetes.io/storage-provisioner'],
    isChosen: boundByController in annotations,
    capacity: status?.capacity?.['storage'],
    modes: status?.accessModes?.join(),
    attributes: status?.currentVolumeAttributesClassName,
  }
}

/** One life in progress. */
class Player {
  readonly #life: Life
  readonly #user: User
  #expected: Summary
  #uid = ''
  /** The volume's name and folder, which outlast the volume. */
  #volume = ''
  #path = ''

  constructor(user: User, life: Life, presence: Presence) {
    this.#user = user
    this.#life = life
    this.#expected = afterCreation(life, presence)
  }

  async prepare(): Promise<void> {
    const { name, volume, hasPod } = this.#life
    const { client, volumeFolders } = this.#user.sim
    if (this.#life.class) await client.create(api.storageClasses, this.#life.class)
    if (volume) await client.create(api.persistentVolumes, volume)
    if (volume?.spec?.hostPath) volumeFolders.set(volume.spec.hostPath.path, { mode: ownFolderMode })
    if (hasPod)
      await this.#user.create(api.pods, name, {
        spec: template(name, { volumes: [{ name, persistentVolumeClaim: { claimName: name } }] }).spec,
      })
  }

  async create(): Promise<void> {
    const { name, claim, volume } = this.#life
    this.#uid = (await this.#user.sim.client.create(api.persistentVolumeClaims, claim, { namespace: 'default' })).metadata.uid ?? ''
    this.#volume = volume ? name : `pvc-${this.#uid}`
  }

  async change(): Promise<void> {
    const { name, sequel } = this.#life
    const user = this.#user
    const { claim, volume } = this.#expected
    const patch = (spec: object): Promise<void> => user.patch(api.persistentVolumes, this.#volume, { spec })
    this.#expected = afterSequel(this.#life, this.#expected)
    const annotations = { [isDefault]: 'true' }
    if (claim?.class === undefined) return user.patch(api.storageClasses, name, { metadata: { annotations } })
    if (claim.phase !== 'Bound') return
    if (sequel === 'removed')
      await user.delete(api.persistentVolumes, this.#volume).then(() => user.release(api.persistentVolumes, this.#volume))
    if (sequel === 'unbound') await patch({ claimRef: null })
    if (sequel === 'taken') await patch({ claimRef: { name: 'other', uid: null } })
    if (sequel === 'other policy') await patch({ persistentVolumeReclaimPolicy: volume?.policy === 'Retain' ? 'Delete' : 'Retain' })
    if (sequel === 'grown') await patch({ capacity: { storage: '3Ti' }, accessModes: ['ReadWriteOnce', 'ReadWriteMany'] })
    if (sequel?.endsWith('spare'))
      await this.#createSpare(sequel === 'spare' ? [] : sequel === 'bound spare' ? [boundByController] : [provisionedBy])
  }

  #createSpare(keys: readonly string[]): Promise<void> {
    const { name } = this.#life
    const spec = {
      storageClassName: 'spare',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/spare' },
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { namespace: 'default', name, uid: this.#uid },
    }
    const annotations = Object.fromEntries(keys.map((key) => [key, external]))
    return this.#user.create(api.persistentVolumes, `${name}-spare`, { spec }, { annotations })
  }

  async delete(): Promise<void> {
    const { name, sequel, claim } = this.#life
    const folder = this.#user.sim.volumeFolders.get(this.#path)
    if (folder) folder.isBusy = sequel === 'busy'
    this.#expected = afterDeletion(this.#life, this.#expected, sequel === 'busy')
    await this.#user.delete(api.persistentVolumeClaims, name)
    if (claim.spec?.storageClassName === undefined) await this.#user.delete(api.storageClasses, name)
  }

  /** The binder retries the removal of a busy folder. */
  async freeFolder(): Promise<void> {
    const { volume, events } = this.#expected
    const folder = this.#user.sim.volumeFolders.get(this.#path)
    if (!folder?.isBusy || this.#life.volume || volume?.phase !== 'Failed') return
    folder.isBusy = false
    this.#expected = { ...afterDeletion(this.#life, this.#expected, false), events }
    await this.#user.expectGone(api.persistentVolumes, this.#volume)
  }

  problemIn(claims: PersistentVolumeClaim[], volumes: PersistentVolume[], events: Event[]): string | undefined {
    const { name } = this.#life
    const claim = claims.find(({ metadata }) => metadata.uid === this.#uid)
    const [volume, spare] = [this.#volume, `${name}-spare`].map((wanted) => volumes.find(({ metadata }) => metadata.name === wanted))
    this.#path ||= (volume?.spec?.hostPath ?? volume?.spec?.local)?.path ?? ''
    const seen: Summary = {
      claim: claim && summaryOfClaim(claim),
      volume: volume && summaryOfVolume(volume),
      spare: spare && summaryOfVolume(spare),
      folder: this.#user.sim.volumeFolders.get(this.#path)?.mode,
      events: events
        .filter(({ involvedObject: about }) => about.name === name || about.name === this.#volume)
        .map(({ reason = '' }) => reason),
    }
    const [is, wanted] = [seen, this.#expected].map((one) => canonicalJson({ ...one, events: [...one.events].sort() }))
    return is === wanted ? undefined : `${JSON.stringify(this.#life)} has become ${is}, but should be ${wanted}`
  }
}

async function play({ sim, log }: Parts, players: readonly Player[], steps: readonly Step[], about: string): Promise<void> {
  await Promise.all(players.map((player) => player.prepare()))
  await sim.settled()
  for (const step of steps) {
    await Promise.all(players.map((player) => player[step]()))
    await sim.settled()
    const all = <T>(kind: string): T[] => log.objectsAt(kind, log.revision) as T[]
    const state = [
      all<PersistentVolumeClaim>('PersistentVolumeClaim'),
      all<PersistentVolume>('PersistentVolume'),
      all<Event>('Event'),
    ] as const
    const problems = players.flatMap((player) => player.problemIn(...state) ?? [])
    mustHold(problems.slice(0, 1).map((message) => ({ invariant, objects: [`${about}, after the step ${step}`], message })))
  }
}

/** Returns the function that removes the installation. */
async function install(user: User, { container, subject, rule, replicas, status }: Installation): Promise<() => Promise<void>> {
  const pod = template(installed, { containers: [container] })
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: installed }
  const workload: [api.ResourceType, object] =
    replicas === undefined
      ? [api.pods, { spec: pod.spec }]
      : [api.deployments, { spec: { replicas, selector: { matchLabels: { app: installed } }, template: pod } }]
  const objects: [api.ResourceType, object][] = [
    [api.clusterRoles, { rules: [rule] }],
    [api.clusterRoleBindings, { roleRef, subjects: [subject] }],
    workload,
  ]
  for (const [resource, fields] of objects) await user.create(resource, installed, fields)
  if (status) await user.patch(api.pods, installed, { status }, { subresource: 'status' })
  return async () => {
    for (const [resource] of objects) await user.delete(resource, installed)
  }
}

export async function playVolumeLives(run: Parts, seed: string): Promise<void> {
  const random = createRandom(`everything/volumes/${seed}`)
  const user = new User(run.sim, Promise.resolve())
  // With the cluster's default class, admission would leave the binder no claim without a class.
  await user.patch(api.storageClasses, 'standard', { metadata: { annotations: { [isDefault]: 'false' } } })
  for (const [i, installation] of drawInstallations(random).entries()) {
    const uninstall = await install(user, installation)
    const player = new Player(user, plainLife(`installed-${i}`, installation.provisioner), installation.presence)
    await play(run, [player], ['create', 'delete'], `a claim beside ${JSON.stringify(installation)}`)
    await uninstall()
  }
  const players = drawLives(random).map((life) => new Player(user, life, 'absent'))
  await play(run, players, ['create', 'change', 'delete', 'freeFolder'], 'a claim')
  // What is left would only slow the rest of the run.
  for (const resource of [api.pods, api.persistentVolumes, api.storageClasses])
    await run.sim.client.deleteCollection(resource, { namespace: resource.namespaced ? 'default' : '' })
  // As upstream, a provisioned volume that was taken from its claim keeps its finalizer.
  for (const { metadata } of run.log.objectsAt('PersistentVolume', run.log.revision))
    await user.release(api.persistentVolumes, metadata.name)
}
