/**
 * Creates ResourceClaims from templates for a pod or PodGroup, which owns them. An annotation links each claim to its entry in the owner's
 * spec.resourceClaims.
 */

import { CodedError, messageOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Pod, PodResourceClaim, PodResourceClaimStatus } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceClaimTemplate } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Informer } from '../../client/informer.js'
import type { ApiObject } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'
import { createDependent } from '../framework/dependents.js'

const claimAnnotation = 'resource.kubernetes.io/pod-claim-name'
/** The maximum length of a generated name's prefix, which leaves room for a hyphen and the five-character suffix. */
const baseCharactersMax = 57
export const fieldManager = 'ResourceClaimController'

/** What one reconcile needs to create claims. */
export interface TemplateContext {
  readonly kit: ControllerKit
  readonly key: string
  readonly claims: Informer<ResourceClaim>
  readonly templates: Informer<ResourceClaimTemplate>
}

/**
 * Calls `ensure` for each of the owner's claims. Returns the statuses to apply, or none if nothing is new. `description` names the kind of
 * claim in events.
 */
export async function ensureClaims(
  { kit }: TemplateContext,
  owner: Pod | PodGroup,
  description: string,
  wanted: readonly PodResourceClaim[] = [],
  ensure: (one: PodResourceClaim) => Promise<string | undefined>,
): Promise<PodResourceClaimStatus[]> {
  const created = new Map<string, string>()
  for (const one of wanted)
    try {
      const name = await ensure(one)
      if (name !== undefined) created.set(one.name, name)
    } catch (error) {
      kit.events.event(owner, 'Warning', 'FailedResourceClaimCreation', `${description} ${one.name}: ${messageOf(error)}`)
      throw error
    }
  if (created.size === 0) return []
  // Server-side apply would remove the entries that are left out.
  const kept = (owner.status?.resourceClaimStatuses ?? []).filter(({ name }) => !created.has(name))
  return [...kept, ...[...created].map(([name, resourceClaimName]) => ({ name, resourceClaimName }))]
}

/** Creates the claim unless it exists, and returns its name. Throws 'NotFound' if the template is missing. */
export async function createClaim(
  { kit, key, claims, templates }: TemplateContext,
  owner: ApiObject,
  name: string,
  templateName: string,
): Promise<string> {
  const { namespace, uid = '' } = owner.metadata
  const existing = claims.cache.byIndex('owner', uid).find(({ metadata }) => metadata.annotations?.[claimAnnotation] === name)
  if (existing) return existing.metadata.name
  const template = templates.cache.get(`${namespace}/${templateName}`)
  if (!template) {
    const missing = `resourceclaimtemplate.resource.k8s.io "${templateName}" not found`
    throw new CodedError('NotFound', `resource claim template "${templateName}": ${missing}`)
  }
  const requests = template.spec.spec.devices?.requests ?? []
  if (requests.some(({ exactly }) => exactly?.adminAccess) && !isGateOn('DRAAdminAccess', kit.settings))
    throw new CodedError('Unsupported', 'admin access is requested, but the feature is disabled')
  if (requests.some(({ firstAvailable }) => firstAvailable?.length) && !isGateOn('DRAPrioritizedList', kit.settings))
    throw new CodedError('Unsupported', 'template includes a prioritized list of subrequests, but the feature is disabled')
  const blocks = minorOf(kit.settings.kubernetesVersion) < 35
  return (await createDependent(kit, key, claims, claimOf(owner, name, template, blocks))).metadata.name
}

function claimOf(
  { apiVersion, kind, metadata }: ApiObject,
  claimName: string,
  { spec }: ResourceClaimTemplate,
  blockOwnerDeletion: boolean,
): ResourceClaim {
  const { name, namespace, uid = '' } = metadata
  const { labels, annotations } = spec.metadata ?? {}
  return {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaim',
    metadata: {
      name: '',
      generateName: prefixOf(name, claimName),
      namespace,
      annotations: { ...annotations, [claimAnnotation]: claimName },
      ...(labels ? { labels } : {}),
      ownerReferences: [{ apiVersion, kind, name, uid, controller: true, ...(blockOwnerDeletion && { blockOwnerDeletion }) }],
    },
    spec: spec.spec,
  }
}

/** Joins both names, truncating each proportionally if the result is too long. */
function prefixOf(owner: string, claim: string): string {
  const prefix = `${owner}-${claim}-`
  if (prefix.length <= baseCharactersMax) return prefix
  const cut = (text: string): string => text.slice(0, Math.floor((text.length * baseCharactersMax) / prefix.length))
  return `${cut(owner)}-${cut(claim)}`
}
