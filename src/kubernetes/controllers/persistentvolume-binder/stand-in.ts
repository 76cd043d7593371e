/**
 * kind, k3s and minikube each install a volume provisioner, so many manifests have StorageClasses that name one of those. Troupe's built-in
 * provisioner serves such a class, unless the cluster runs the real provisioner. Its volumes are recorded as the built-in provisioner's, so
 * a real provisioner that is installed later leaves them alone.
 */
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Container, PersistentVolumeClaim, Pod, PodSpec } from '../../api/types/core-v1.js'
import type { Subject } from '../../api/types/rbac-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { selectedNodeAnnotation } from '../../api/volumes/matching.js'
import { localPathProvisioner } from '../../api/volumes/provisioned.js'
import { clusterRoleBindings, clusterRoles, deployments, keyOf, pods } from '../../client/resources.js'
import type { Binder, RealProvisioner } from './binding.js'

/** The name of each real provisioner's program, by the name that StorageClasses use for it by default. */
const programs: ReadonlyMap<string, string> = new Map([
  [localPathProvisioner, 'local-path-provisioner'],
  ['k8s.io/minikube-hostpath', 'storage-provisioner'],
])

/** With "true", a StorageClass is left to its own provisioner, such as one that runs outside the cluster. */
const externalAnnotation = 'troupe.dev/external-provisioner'

/** The states of a container whose image or program is missing. */
const startFailures = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName', 'StartError']

export const canStandIn = ({ provisioner, metadata }: StorageClass): boolean =>
  programs.has(provisioner) && metadata.annotations?.[externalAnnotation] !== 'true'

/** A search for the real provisioner lists every pod, so its result is reused for this long, but only for claims written before it. */
const searchReuseMs = 1_000

/** Looks for a Pod or Deployment of the real provisioner. It bypasses the caches, because that is often applied together with the claim. */
export async function findRealProvisioner(
  { kit, searches }: Binder,
  claim: PersistentVolumeClaim,
  provisioner: string,
): Promise<RealProvisioner | undefined> {
  if (kit.settings.simulatesPods) return undefined
  const last = searches.get(provisioner)
  const at = kit.context.clock.monotonic()
  if (last && at - last.at < searchReuseMs && last.revision >= Number(claim.metadata.resourceVersion)) return last.found
  const containerIn = (spec: PodSpec | undefined) => spec?.containers.find((container) => isProvisioner(container, provisioner))
  const listed = await kit.client.list(pods, {})
  const running: RealProvisioner[] = []
  for (const pod of listed.items) {
    const container = !isPodTerminal(pod) && !pod.metadata.deletionTimestamp && containerIn(pod.spec)
    if (container && (await mayCreateVolumes(kit, pod.metadata.namespace, pod.spec)))
      running.push({ object: `Pod ${keyOf(pod)}`, failure: startFailure(pod, container) })
  }
  let found = running.find(({ failure }) => !failure) ?? running[0]
  for (const deployment of found ? [] : (await kit.client.list(deployments, {})).items) {
    const { metadata, spec } = deployment
    const isPlanned = !metadata.deletionTimestamp && spec?.replicas !== 0 && containerIn(spec?.template.spec)
    if (isPlanned && (await mayCreateVolumes(kit, metadata.namespace, spec?.template.spec)))
      found = { object: `Deployment ${keyOf(deployment)}` }
  }
  searches.set(provisioner, { at, revision: Number(listed.resourceVersion), found })
  return found
}

/**
 * Whether the pod's service account may create PersistentVolumes, as a real provisioner's must. Without this check, anyone who may create a
 * pod could pose as the provisioner, and block the claims of the whole cluster.
 */
async function mayCreateVolumes({ client }: Binder['kit'], namespace = '', spec: PodSpec | undefined): Promise<boolean> {
  const user = `system:serviceaccount:${namespace}:${spec?.serviceAccountName || 'default'}`
  const groups = ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  const isAccount = ({ kind, name, namespace: home }: Subject): boolean =>
    kind === 'Group' ? groups.includes(name) : user === (kind === 'User' ? name : `system:serviceaccount:${home}:${name}`)
  const bound = (await client.list(clusterRoleBindings, {})).items.filter(({ subjects }) => subjects?.some(isAccount))
  const has = (list: readonly string[] | undefined, value: string) => list?.includes(value) || list?.includes('*')
  return (await client.list(clusterRoles, {})).items
    .filter(({ metadata }) => bound.some(({ roleRef }) => roleRef.name === metadata.name))
    .flatMap(({ rules }) => rules ?? [])
    .some(({ apiGroups, resources, verbs }) => has(apiGroups, '') && has(resources, 'persistentvolumes') && has(verbs, 'create'))
}

function isProvisioner({ name, image = '', command = [], args = [], env = [] }: Container, provisioner: string): boolean {
  const lastPart = (path = '') => path.split('/').at(-1)?.split(/[:@]/)[0]
  if (![name, lastPart(image), lastPart(command[0])].includes(programs.get(provisioner))) return false
  // A deployment can register the program under another provisioner name, as local-path-provisioner's Helm chart does.
  const flag = /--?provisioner-name[= ]["']?([^\s"'$]+)/.exec([...command, ...args].join(' '))?.[1]
  return (flag ?? env.findLast((variable) => variable.name === 'PROVISIONER_NAME')?.value ?? provisioner) === provisioner
}

/**
 * Returns the reason if the container's image or program is missing. A crash after the start does not count: the built-in provisioner must
 * not take over then, so that the claims show that the real one is broken.
 */
function startFailure({ status }: Pod, container: Container): string | undefined {
  const { state, lastState } = status?.containerStatuses?.find(({ name }) => name === container.name) ?? {}
  if (state?.running) return undefined
  const reasons = [state?.waiting?.reason, (state?.terminated ?? lastState?.terminated)?.reason]
  return reasons.find((reason) => reason !== undefined && startFailures.includes(reason))
}

/** How to provision a claim so that the volume matches what the class's own provisioner would create. */
export interface VolumeTraits {
  readonly refusal?: string | undefined
  /** Warnings about how the real provisioner would have behaved differently. */
  readonly warnings: readonly string[]
  /** The names of the StorageClass parameters that these traits honour. */
  readonly parameters: readonly string[]
  /** The node label that ties the volume to its first pod's node. */
  readonly affinityKey?: string | undefined
  /** A `local` volume instead of a hostPath one. Backup tools skip the latter. */
  readonly isLocal?: boolean
}

export function traitsOf(claim: PersistentVolumeClaim, storageClass: StorageClass): VolumeTraits {
  const { provisioner, metadata, mountOptions = [] } = storageClass
  const { volumeMode, dataSource, dataSourceRef } = claim.spec ?? {}
  const traits = provisioner === localPathProvisioner ? localPathTraits(claim, storageClass) : { warnings: [], parameters: [] }
  if (volumeMode === 'Block') return { ...traits, refusal: `${provisioner} does not support block volume provisioning` }
  if (dataSource ?? dataSourceRef) return { ...traits, refusal: `${provisioner} cannot fill a volume from a dataSource` }
  const ignored = `The mountOptions of StorageClass "${metadata.name}" have no effect, as with the real ${provisioner}`
  return mountOptions.length > 0 ? { ...traits, warnings: [...traits.warnings, ignored] } : traits
}

function localPathTraits({ metadata: { annotations = {} }, spec }: PersistentVolumeClaim, storageClass: StorageClass): VolumeTraits {
  const { metadata, parameters = {} } = storageClass
  const type = annotations['volumeType'] ?? metadata.annotations?.['defaultVolumeType'] ?? 'hostPath'
  const isLocal = type.toLowerCase() === 'local'
  const badType = isLocal || type.toLowerCase() === 'hostpath' ? undefined : `the volume type "${type}" is neither hostPath nor local`
  const sharedMode = spec?.accessModes?.find((mode) => mode.endsWith('Many'))
  const shared = sharedMode ?? (annotations[selectedNodeAnnotation] ? undefined : 'volumeBindingMode Immediate')
  const patterns = Object.keys(metadata.annotations ?? {}).filter((name) => /^(user|group|perm)Pattern$/.test(name))
  const warnings = [
    shared && `The real ${localPathProvisioner} supports ${shared} only if its configuration has sharedFileSystemPath`,
    patterns.length > 0 && `StorageClass "${metadata.name}" has annotations without effect: ${patterns.join(', ')}`,
  ]
  return {
    refusal: spec?.selector ? `${localPathProvisioner} does not support a claim with a selector` : badType,
    warnings: warnings.filter((warning) => typeof warning === 'string'),
    parameters: ['nodeAffinityKey'],
    affinityKey: shared ? undefined : parameters['nodeAffinityKey'] || 'kubernetes.io/hostname',
    isLocal,
  }
}
