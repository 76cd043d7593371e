/** Maps a kind to its resource, for controllers that read the scale subresource of a referenced object. */

import { CodedError } from '../../../base/errors.js'
import type { Client } from '../../client/client.js'
import { discover } from '../../client/discovery.js'
import { deployments, type ResourceType, replicaSets, replicationControllers, resourceType, statefulSets } from '../../client/resources.js'

/** These resources need no discovery request. */
const known: readonly ResourceType[] = [deployments, replicaSets, replicationControllers, statefulSets]

/** Returns the resource for a kind in the group of `apiVersion`. Throws CodedError 'NoSuchKind'. */
export async function resourceOfKind(client: Client, apiVersion: string, kind: string): Promise<ResourceType> {
  const { group } = resourceType(apiVersion, '', kind)
  const matches = (one: ResourceType) => one.kind === kind && one.group === group
  const found = known.find(matches) ?? (await discover(client)).resources.find(matches)
  if (!found) throw new CodedError('NoSuchKind', `no matches for kind ${JSON.stringify(kind)} in group ${JSON.stringify(group)}`)
  return found
}
