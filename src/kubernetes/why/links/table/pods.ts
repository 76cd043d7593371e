/** The links from a pod to its account, its classes and its claims, and between the parts of its spec. */
import type { Container } from '../../../api/types/core-v1.js'
import type { Link, Member, Site } from '../link.js'
import { isProbeContradicted } from '../port-evidence.js'
import { listAt, textBeside, textsOf, typeOfKey, valueAt } from '../sites.js'
import { claimTemplateNames, containerAt, containersOf, eachContainer, isMounted, isVolumeKept } from './pod-parts.js'

const admitted = { from: 'pods', by: 'name', effect: 'blocks', consequence: 'a new pod is refused', neededFor: 'admission' } as const
const scheduled = {
  from: 'pods',
  by: 'name',
  effect: 'blocks',
  consequence: 'a new pod cannot be scheduled',
  neededFor: 'scheduling',
} as const
const part = { from: 'pods', by: 'part', effect: 'blocks', consequence: 'a new pod cannot start', neededFor: 'container' } as const
const secret = { from: 'pods', by: 'name', to: typeOfKey('/Secret') } as const

/** The service account `default` is not checked, because every namespace gets it. */
const isOwnAccount = ({ value }: Site): boolean => value !== 'default'
/** False for a StatefulSet's pod. Its subdomain comes from the StatefulSet's `spec.serviceName`, which has its own link. */
const hasOwnSubdomain = ({ object }: Site): boolean =>
  !textsOf(listAt(object, 'metadata', 'ownerReferences'), 'kind').includes('StatefulSet')
const volumeNames = (site: Site): string[] => [...textsOf(listAt(site.pod, 'volumes'), 'name'), ...claimTemplateNames(site)]
const containerNames = (site: Site): string[] => textsOf(containersOf(site), 'name')

const portsOf = (containers: readonly unknown[], field: string): Member[] =>
  containers.flatMap((one) => listAt(one, 'ports')).flatMap((port) => (valueAt(port, [field]) as Member | undefined) ?? [])

/**
 * Returns the ports that a probe or hook may use. A port name must be declared by the same container. A port number may be declared by any
 * container of the pod, and is not checked (undefined) if the probed container declares no port.
 */
function probedPorts(site: Site): Member[] | undefined {
  if (typeof site.value === 'string') return portsOf([containerAt(site)], 'name')
  return portsOf([containerAt(site)], 'containerPort').length > 0 ? portsOf(containersOf(site), 'containerPort') : undefined
}

const probePort = { from: 'pods', by: 'part', noun: 'port', lack: 'its container does not declare', parts: probedPorts } as const
const portOf = (handlers: string): string => `${eachContainer}.${handlers}.{httpGet,tcpSocket,grpc}.port`
const isContradicted = (site: Site): boolean =>
  site.path.at(-2) === 'httpGet' &&
  typeof site.value === 'number' &&
  isProbeContradicted(containerAt(site) as Container, site.value, textBeside(site, 'path') ?? '/')
const isLocal = (site: Site): boolean => !site.beside('host')

export const podLinks: readonly Link[] = [
  { ...admitted, path: 'serviceAccountName', to: typeOfKey('/ServiceAccount'), when: isOwnAccount },
  {
    ...admitted,
    path: 'serviceAccount',
    to: typeOfKey('/ServiceAccount'),
    when: (site) => isOwnAccount(site) && !site.beside('serviceAccountName'),
  },
  {
    ...admitted,
    path: 'priorityClassName',
    to: typeOfKey('scheduling.k8s.io/PriorityClass'),
    when: ({ value }) => value !== 'system-cluster-critical' && value !== 'system-node-critical',
  },
  { ...admitted, path: 'runtimeClassName', to: typeOfKey('node.k8s.io/RuntimeClass') },
  { ...scheduled, path: 'volumes[].persistentVolumeClaim.claimName', to: typeOfKey('/PersistentVolumeClaim'), when: isVolumeKept },
  { ...scheduled, path: 'resourceClaims[].resourceClaimName', to: typeOfKey('resource.k8s.io/ResourceClaim') },
  { ...scheduled, path: 'resourceClaims[].resourceClaimTemplateName', to: typeOfKey('resource.k8s.io/ResourceClaimTemplate') },
  { ...scheduled, path: 'schedulingGroup.podGroupName', to: typeOfKey('scheduling.k8s.io/PodGroup') },
  { ...secret, path: 'imagePullSecrets[].name', effect: 'note', consequence: 'images are pulled without it' },
  { ...secret, path: 'volumes[].{cephfs,cinder,flexVolume,iscsi,rbd,scaleIO,storageos}.secretRef.name', effect: 'note' },
  { ...secret, path: 'volumes[].azureFile.secretName', effect: 'note' },
  {
    ...secret,
    path: 'volumes[].csi.nodePublishSecretRef.name',
    effect: (site) => (isMounted(site) ? 'blocks' : 'note'),
    consequence: 'a new pod cannot start',
    neededFor: 'volumes',
  },
  { from: 'pods', path: 'volumes[].csi.driver', by: 'name', to: typeOfKey('storage.k8s.io/CSIDriver'), effect: 'note' },
  {
    from: 'pods',
    path: 'volumes[].projected.sources[].clusterTrustBundle.name',
    by: 'name',
    to: typeOfKey('certificates.k8s.io/ClusterTrustBundle'),
    effect: (site) => (site.beside('optional') ? 'optional' : 'note'),
  },
  {
    from: 'pods',
    path: 'subdomain',
    by: 'name',
    to: typeOfKey('/Service'),
    when: hasOwnSubdomain,
    effect: 'note',
    consequence: 'the pod has no DNS name',
  },
  { ...part, path: `${eachContainer}.{volumeMounts,volumeDevices}[].name`, noun: 'volume', parts: volumeNames },
  { ...part, path: `${eachContainer}.env[].valueFrom.fileKeyRef.volumeName`, noun: 'volume', parts: volumeNames },
  { ...part, path: `${eachContainer}.env[].valueFrom.resourceFieldRef.containerName`, noun: 'container', parts: containerNames },
  {
    ...part,
    path: 'volumes[].downwardAPI.items[].resourceFieldRef.containerName',
    noun: 'container',
    parts: containerNames,
    effect: (site) => (isMounted(site) ? 'blocks' : 'note'),
    neededFor: 'volumes',
  },
  {
    ...part,
    path: `${eachContainer}.resources.claims[].name`,
    noun: 'resource claim',
    parts: ({ pod }) => textsOf(listAt(pod, 'resourceClaims'), 'name'),
  },
  {
    ...probePort,
    path: portOf('{readinessProbe,startupProbe}'),
    when: (site) => typeof site.value === 'string' || isLocal(site),
    // A container may listen on a port that it does not declare.
    effect: (site) => (typeof site.value === 'string' || isContradicted(site) ? 'blocks' : 'note'),
    consequence: 'the probe never succeeds',
  },
  {
    ...probePort,
    path: portOf('livenessProbe'),
    when: isLocal,
    effect: (site) => (isContradicted(site) ? 'blocks' : 'note'),
    consequence: 'the container is restarted again and again',
  },
  { ...probePort, path: portOf('lifecycle.{postStart,preStop}'), when: isLocal, effect: 'note' },
]
