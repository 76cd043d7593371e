/** Deprecation warnings for API versions (k8s.io/api/…/zz_generated.prerelease-lifecycle.go and apiserver/pkg/endpoints/deprecation). */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { GroupVersionKind } from '../meta/object.js'

/** The minor release in which each kind was deprecated. Alpha and beta versions are removed three releases later. */
const since: Readonly<Record<string, number>> = {
  'admissionregistration.k8s.io/v1alpha1 MutatingAdmissionPolicy': 35,
  'admissionregistration.k8s.io/v1alpha1 MutatingAdmissionPolicyBinding': 35,
  'admissionregistration.k8s.io/v1beta1 MutatingAdmissionPolicy': 37,
  'admissionregistration.k8s.io/v1beta1 MutatingAdmissionPolicyBinding': 37,
  'certificates.k8s.io/v1beta1 ClusterTrustBundle': 37,
  'certificates.k8s.io/v1beta1 PodCertificateRequest': 37,
  'coordination.k8s.io/v1alpha2 LeaseCandidate': 35,
  'coordination.k8s.io/v1beta1 LeaseCandidate': 36,
  'networking.k8s.io/v1beta1 IPAddress': 34,
  'networking.k8s.io/v1beta1 ServiceCIDR': 34,
  'resource.k8s.io/v1alpha3 DeviceTaintRule': 36,
  'resource.k8s.io/v1beta1 DeviceClass': 35,
  'resource.k8s.io/v1beta1 ResourceClaim': 35,
  'resource.k8s.io/v1beta1 ResourceClaimTemplate': 35,
  'resource.k8s.io/v1beta1 ResourceSlice': 35,
  'resource.k8s.io/v1beta2 DeviceClass': 36,
  'resource.k8s.io/v1beta2 ResourceClaim': 36,
  'resource.k8s.io/v1beta2 ResourceClaimTemplate': 36,
  'resource.k8s.io/v1beta2 ResourceSlice': 36,
  'storage.k8s.io/v1beta1 VolumeAttributesClass': 34,
  'storagemigration.k8s.io/v1beta1 StorageVersionMigration': 37,
  'v1 ComponentStatus': 19,
  'v1 Endpoints': 33,
}
const successors: Readonly<Record<string, string>> = {
  'certificates.k8s.io/v1beta1 ClusterTrustBundle': 'certificates.k8s.io/v1 ClusterTrustBundle',
  'certificates.k8s.io/v1beta1 PodCertificateRequest': 'certificates.k8s.io/v1 PodCertificateRequest',
  'storage.k8s.io/v1beta1 VolumeAttributesClass': 'storage.k8s.io/v1 VolumeAttributesClass',
  'storagemigration.k8s.io/v1beta1 StorageVersionMigration': 'storagemigration.k8s.io/v1 StorageVersionMigration',
  'v1 Endpoints': 'discovery.k8s.io/v1 EndpointSlice',
}

const nameOf = ({ group, version, kind }: GroupVersionKind): string => `${group === '' ? '' : `${group}/`}${version} ${kind}`

/** Returns the release that removes the kind, such as '1.39', or '' if no removal is planned. */
export function removedIn(gvk: GroupVersionKind): string {
  const minor = since[nameOf(gvk)]
  return minor === undefined || gvk.version === 'v1' ? '' : `1.${minor + 3}`
}

/** Returns the warning for responses about a deprecated kind. */
export function deprecationOf(gvk: GroupVersionKind, release: KubernetesVersion): string | undefined {
  const name = nameOf(gvk)
  const minor = since[name]
  if (minor === undefined || minor > minorOf(release)) return undefined
  const removal = removedIn(gvk)
  const end = removal === '' ? '' : `, unavailable in v${removal}+`
  const successor = successors[name]
  return `${name} is deprecated in v1.${minor}+${end}${successor ? `; use ${successor}` : ''}`
}
