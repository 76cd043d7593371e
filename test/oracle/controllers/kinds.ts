/** The kinds that the sequences write and compare. */

const byVersion: Readonly<Record<string, string>> = {
  v1: `Namespace Node Pod Service Endpoints ConfigMap Secret ServiceAccount Event ResourceQuota ReplicationController
    PersistentVolume PersistentVolumeClaim`,
  'admissionregistration.k8s.io/v1': 'ValidatingAdmissionPolicy',
  'apiextensions.k8s.io/v1': 'CustomResourceDefinition',
  'apps/v1': 'Deployment ReplicaSet StatefulSet DaemonSet ControllerRevision',
  'autoscaling/v2': 'HorizontalPodAutoscaler',
  'batch/v1': 'Job CronJob',
  'certificates.k8s.io/v1': 'CertificateSigningRequest',
  'discovery.k8s.io/v1': 'EndpointSlice',
  'networking.k8s.io/v1': 'ServiceCIDR',
  'policy/v1': 'PodDisruptionBudget',
  'rbac.authorization.k8s.io/v1': 'ClusterRole',
  'resource.k8s.io/v1': 'ResourceClaim ResourceClaimTemplate ResourceSlice DeviceClass',
  'storage.k8s.io/v1': 'StorageClass VolumeAttributesClass VolumeAttachment',
}

export const apiVersions: ReadonlyMap<string, string> = new Map(
  Object.entries(byVersion).flatMap(([version, kinds]) => kinds.split(/\s+/).map((kind) => [kind, version] as const)),
)

const clusterScoped =
  /^(Namespace|Node|PersistentVolume|CertificateSigningRequest|ClusterRole|.*Class|VolumeAttachment|.*Policy|.*Definition|ServiceCIDR|ResourceSlice)$/

/** Without a namespace, it is the path of the kind's objects in all of them. */
export function pathOf(kind: string, namespace?: string, name?: string): string {
  const version = apiVersions.get(kind)
  const plural = kind.toLowerCase().replace(/y$/, 'ie') + (kind === 'Endpoints' ? '' : kind.endsWith('s') ? 'es' : 's')
  const scope = namespace && !clusterScoped.test(kind) ? `/namespaces/${namespace}` : ''
  return `/${version === 'v1' ? 'api' : 'apis'}/${version}${scope}/${plural}${name ? `/${name}` : ''}`
}
