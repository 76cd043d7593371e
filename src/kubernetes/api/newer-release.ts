/** How the API of Kubernetes 1.37 differs from the tables. Only its types are generated. */
import { groupVersions } from './generated/group-versions.js'
import { newerTypes } from './generated/newer-release.js'

const allVerbs = 'create,delete,deletecollection,get,list,patch,update,watch'

/** Returns the lines of a resource, in the notation of generated/resources.ts. `hash` is that of its storage version. */
function resource(api: string, kind: string, scope: 'n' | 'c', hash: string, { hasStatus = true } = {}): Record<string, string> {
  const singular = kind.toLowerCase()
  const plural = `${singular}s`
  return {
    [`${api} ${plural}`]: `${plural} ${kind} ${scope} ${singular} - - ${allVerbs} ${hash} -`,
    ...(hasStatus ? { [`${api} ${plural}/status`]: `${plural}/status ${kind} ${scope} - - - get,patch,update - -` } : {}),
  }
}

export const newerRelease = {
  ...newerTypes,
  missingApis: ['certificates.k8s.io/v1alpha1', 'networking.k8s.io/v1beta1', 'scheduling.k8s.io/v1alpha2', 'storage.k8s.io/v1beta1'],
  unimplementedApis: ['lifecycle.k8s.io/v1alpha1', 'scheduling.k8s.io/v1alpha3', 'scheduling.k8s.io/v1beta1'],
  newApis: ['storagemigration.k8s.io/v1'],
  groupVersions: groupVersions
    .replace('scheduling.k8s.io/v1alpha2', 'scheduling.k8s.io/v1alpha3')
    .replace('networking.k8s.io/v1 ', 'lifecycle.k8s.io/v1alpha1 $&')
    .replace('storagemigration.k8s.io/v1beta1', 'storagemigration.k8s.io/v1 $&'),
  resources: {
    ...resource('certificates.k8s.io/v1', 'ClusterTrustBundle', 'c', 'v5yhuVertL4=', { hasStatus: false }),
    ...resource('certificates.k8s.io/v1', 'PodCertificateRequest', 'n', 'wYA9yXQH8fg='),
    ...resource('resource.k8s.io/v1', 'DeviceTaintRule', 'c', 'DJ3UJ0fj8MI='),
    'storage.k8s.io/v1 csinodes/status': 'csinodes/status CSINode c - - - get,patch,update - -',
    ...resource('storagemigration.k8s.io/v1', 'StorageVersionMigration', 'c', 'pCjmmKOkLy4='),
  },
  columns: {},
}
