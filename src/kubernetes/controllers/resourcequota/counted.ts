/** Maps a name in a quota's spec.hard to the API resource that must be listed for it (MatchingResources in pkg/quota/v1/evaluator/core). */
import { devicesOfClass } from '../../api/quota/device-amounts.js'
import { isExtendedName } from '../../api/quota/usage.js'

/** A plural resource name and its API group, which is '' for the core group. */
export interface GroupResource {
  readonly resource: string
  readonly group: string
}

const ofStorageClass = /[.]storageclass[.]storage[.]k8s[.]io[/](persistentvolumeclaims|requests[.]storage)$/
const objects: ReadonlySet<string> = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'pods',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
])
const compute: ReadonlySet<string> = new Set(['cpu', 'memory', 'ephemeral-storage'])

const deviceClaims: GroupResource = { resource: 'resourceclaims', group: 'resource.k8s.io' }

/** Reports whether usage can depend on an object's content, so that listing its metadata is not enough. */
export const isMeasured = ({ resource, group }: GroupResource): boolean =>
  group === '' || (group === deviceClaims.group && resource === deviceClaims.resource)

const core = (resource: string): GroupResource => ({ resource, group: '' })

/** Returns undefined for a name that counts nothing, and that status.used therefore omits. */
export function countedFor(name: string): GroupResource | undefined {
  if (name === 'count/events' || name === 'count/events.events.k8s.io') return undefined
  if (name.startsWith('count/')) {
    const [resource = '', ...group] = name.slice('count/'.length).split('.')
    return { resource, group: group.join('.') }
  }
  if (objects.has(name)) return core(name)
  if (name.endsWith(devicesOfClass)) return deviceClaims
  if (name === 'services.loadbalancers' || name === 'services.nodeports') return core('services')
  if (name === 'requests.storage' || ofStorageClass.test(name)) return core('persistentvolumeclaims')
  const [, list, resource = ''] = /^(?:(requests|limits)[.])?(.+)$/.exec(name) ?? []
  const isOfPods =
    compute.has(resource) || (list !== 'limits' && resource.startsWith('hugepages-')) || (list === 'requests' && isExtendedName(resource))
  return isOfPods ? core('pods') : undefined
}
