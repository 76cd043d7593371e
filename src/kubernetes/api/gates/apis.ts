/** The resources that exist only while a feature gate is on. */
import type { Kind } from '../kind.js'
import { type GateName, type Gates, isGateOn } from './history.js'

const certificates = ['certificates.k8s.io/v1alpha1', 'certificates.k8s.io/v1beta1']

/**
 * Gates that upstream requires beside an API version. In a release that has one off by default, Troupe turns it on with one of its
 * versions, unless the user turns it off.
 */
export const apiGates: Readonly<Partial<Record<GateName, readonly string[]>>> = {
  ClusterTrustBundle: certificates,
  ClusterTrustBundleProjection: certificates,
  GenericWorkload: ['scheduling.k8s.io/v1alpha2'],
  PodCertificateRequest: ['certificates.k8s.io/v1beta1'],
  StorageVersionMigrator: ['storagemigration.k8s.io/v1beta1'],
}

/** As `group/plural` or `group/plural/subresource`. */
export const gatedResources: Readonly<Partial<Record<GateName, readonly string[]>>> = {
  ClusterTrustBundle: ['certificates.k8s.io/clustertrustbundles'],
  GenericWorkload: ['scheduling.k8s.io/podgroups', 'scheduling.k8s.io/workloads'],
  InPlacePodVerticalScaling: ['/pods/resize'],
  PodCertificateRequest: ['certificates.k8s.io/podcertificaterequests'],
  StorageVersionMigrator: ['storagemigration.k8s.io/storageversionmigrations'],
}

/** Like isGateOn(), but also right for the gates of apiGates. `serves` takes a group-version. */
export function isApiGateOn(name: GateName, gates: Gates, serves: (version: string) => boolean): boolean {
  const versions = apiGates[name]
  return isGateOn(name, gates) || (versions !== undefined && !gates.gatesOff?.includes(name) && versions.some(serves))
}

/** Removes the resources and subresources of the gates that were turned off. */
export function withoutGatedResources(kinds: Iterable<Kind>, { gatesOff = [] }: Gates): Iterable<Kind> {
  const off = gatesOff.flatMap((name) => gatedResources[name as GateName] ?? [])
  if (off.length === 0) return kinds
  return [...kinds].flatMap((kind) => {
    const resource = `${kind.group}/${kind.plural}`
    return off.includes(resource)
      ? []
      : { ...kind, subresources: kind.subresources.filter(({ name }) => !off.includes(`${resource}/${name}`)) }
  })
}
