/** The resources that are optional and alpha or beta until Kubernetes 1.36, and served by default as v1 from 1.37 on. */
import { type KubernetesVersion, minorOf, type Versioned } from '../../../base/kubernetes-version.js'

const promoted: Readonly<Record<string, readonly string[]>> = {
  'certificates.k8s.io/v1': ['clustertrustbundles', 'podcertificaterequests'],
  'resource.k8s.io/v1': ['devicetaintrules'],
  'storagemigration.k8s.io/v1': ['storageversionmigrations'],
}

/** The group-versions in which the release serves such resources by default. */
export const promotedApis = (release?: KubernetesVersion): readonly string[] => (minorOf(release) < 37 ? [] : Object.keys(promoted))

interface ApiSettings extends Versioned {
  readonly apisOn?: readonly string[] | undefined
  readonly apisOff?: readonly string[] | undefined
}

/** The served group-versions that turn on optional controllers and roles. Once a resource has v1, its other versions do not. */
export function featureApis({ kubernetesVersion, apisOn = [], apisOff = [] }: ApiSettings): readonly string[] {
  const stable = promotedApis(kubernetesVersion)
  return stable.length === 0 ? apisOn : stable.filter((api) => !apisOff.includes(api))
}

/** Returns the resource in the version that the release's components use. */
export function inRelease<R extends { readonly group: string; readonly version: string; readonly resource: string }>(
  type: R,
  { kubernetesVersion }: Versioned,
): R {
  const isPromoted = minorOf(kubernetesVersion) >= 37 && promoted[`${type.group}/v1`]?.includes(type.resource)
  return isPromoted ? { ...type, version: 'v1' } : type
}
