/** The names of Kubernetes 1.36's admission plugins. Every plugin that Troupe supports is enabled by default. */
import { nearest } from '../../base/nearest.js'
import { refuse } from '../../flags/parse.js'

/** The plugins that Troupe implements. A test compares this list with the API server's admission chain. */
export const pluginsHere: readonly string[] = [
  'CertificateApproval',
  'CertificateSigning',
  'CertificateSubjectRestriction',
  'ClusterTrustBundleAttest',
  'DefaultIngressClass',
  'DefaultStorageClass',
  'DefaultTolerationSeconds',
  'LimitRanger',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionWebhook',
  'NamespaceLifecycle',
  'NodeRestriction',
  'PersistentVolumeClaimResize',
  'PodGroupProtection',
  'PodGroupWorkloadExists',
  'PodResizeValidator',
  'PodSecurity',
  'PodTopologyLabels',
  'Priority',
  'ResourceQuota',
  'RuntimeClass',
  'ServiceAccount',
  'StorageObjectInUseProtection',
  'TaintNodesByCondition',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionWebhook',
]

/** Upstream's other plugins, whether or not upstream enables them by default. */
export const pluginsElsewhere: readonly string[] = [
  'AlwaysAdmit',
  'AlwaysDeny',
  'AlwaysPullImages',
  'DenyServiceExternalIPs',
  'EventRateLimit',
  'ExtendedResourceToleration',
  'ImagePolicyWebhook',
  'LimitPodHardAntiAffinityTopology',
  'NamespaceAutoProvision',
  'NamespaceExists',
  'OwnerReferencesPermissionEnforcement',
  'PodNodeSelector',
  'PodTolerationRestriction',
]

/** Validates --enable-admission-plugins and --disable-admission-plugins, and returns the plugins to disable. Throws 'InvalidOption'. */
export function admissionPluginsOff(enabled: readonly string[], disabled: readonly string[]): readonly string[] {
  for (const [flag, names] of [
    ["kube-apiserver's --enable-admission-plugins", enabled],
    ["kube-apiserver's --disable-admission-plugins", disabled],
  ] as const)
    for (const name of names) {
      if (pluginsHere.includes(name) || pluginsElsewhere.includes(name)) continue
      const near = nearest(name, [...pluginsHere, ...pluginsElsewhere])
      refuse(flag, `${flag} names ${name}, which is not an admission plugin${near ? `; did you mean ${near}?` : ''}`)
    }
  const absent = enabled.find((name) => !pluginsHere.includes(name))
  if (absent) refuse('enable-admission-plugins', `kube-apiserver's --enable-admission-plugins names ${absent}, which is not supported`)
  const both = enabled.find((name) => disabled.includes(name))
  if (both) refuse('enable-admission-plugins', `${both} in enable-admission-plugins and disable-admission-plugins overlapped`)
  return disabled.filter((name) => pluginsHere.includes(name))
}
