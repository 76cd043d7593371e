/** The names of Kubernetes 1.36's admission plugins. */
import { nearest } from '../../base/nearest.js'
import { refuse } from '../../kubernetes/flags/parse.js'

/** The plugins that run by default. A test compares this list with the API server's admission chain. */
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

/** The plugins that Troupe implements and, as upstream, runs only on request. */
export const optInPlugins: readonly string[] = [
  'AlwaysAdmit',
  'AlwaysPullImages',
  'DenyServiceExternalIPs',
  'ExtendedResourceToleration',
  'LimitPodHardAntiAffinityTopology',
  'NamespaceExists',
  'OwnerReferencesPermissionEnforcement',
  'PodNodeSelector',
]

/** Upstream's other plugins, whether or not upstream enables them by default. */
export const pluginsElsewhere: readonly string[] = [
  'AlwaysDeny',
  'EventRateLimit',
  'ImagePolicyWebhook',
  'JobValidation',
  'NamespaceAutoProvision',
  'NodeDeclaredFeatureValidator',
  'PodTolerationRestriction',
]

/** Validates --enable-admission-plugins and --disable-admission-plugins, and returns the changes to the default. Throws 'InvalidOption'. */
export function admissionPlugins(enabled: readonly string[], disabled: readonly string[]): Record<'on' | 'off', readonly string[]> {
  const known = [...pluginsHere, ...optInPlugins, ...pluginsElsewhere]
  for (const [flag, names] of [
    ["kube-apiserver's --enable-admission-plugins", enabled],
    ["kube-apiserver's --disable-admission-plugins", disabled],
  ] as const)
    for (const name of names) {
      if (known.includes(name)) continue
      const near = nearest(name, known)
      refuse(flag, `${flag} names ${name}, which is not an admission plugin${near ? `; did you mean ${near}?` : ''}`)
    }
  const absent = enabled.find((name) => pluginsElsewhere.includes(name))
  if (absent) refuse('enable-admission-plugins', `kube-apiserver's --enable-admission-plugins names ${absent}, which is not supported`)
  const both = enabled.find((name) => disabled.includes(name))
  if (both) refuse('enable-admission-plugins', `${both} in enable-admission-plugins and disable-admission-plugins overlapped`)
  return { on: optInPlugins.filter((name) => enabled.includes(name)), off: disabled.filter((name) => pluginsHere.includes(name)) }
}
