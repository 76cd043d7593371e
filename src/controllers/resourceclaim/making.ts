/** Claims that are made of templates for a Pod, or for a PodGroup, which owns them; an annotation says which of the owner's each is. */
import type { Pod, PodResourceClaim, PodResourceClaimStatus } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceClaimTemplate } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Informer } from '../../client/informer.js'
import type { ApiObject } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'
import { createDependent } from '../framework/dependents.js'

const claimAnnotation = 'resource.kubernetes.io/pod-claim-name'
/** Of a generated name, so that a hyphen and five letters still fit. */
const baseCharactersMax = 57
export const fieldManager = 'ResourceClaimController'

/** A reconcile of one key. */
export interface MakingWork {
  readonly kit: ControllerKit
  readonly key: string
  readonly claims: Informer<ResourceClaim>
  readonly templates: Informer<ResourceClaimTemplate>
}

/** Provides the owner's claims. Resolves with the statuses to apply, or with none if nothing is new. Events call each claim `what`. */
export async function provideAll(
  { kit }: MakingWork,
  owner: Pod | PodGroup,
  what: string,
  wanted: readonly PodResourceClaim[] = [],
  provide: (one: PodResourceClaim) => Promise<string | undefined>,
): Promise<PodResourceClaimStatus[]> {
  const made = new Map<string, string>()
  for (const one of wanted)
    try {
      const name = await provide(one)
      if (name !== undefined) made.set(one.name, name)
    } catch (error) {
      kit.events.event(owner, 'Warning', 'FailedResourceClaimCreation', `${what} ${one.name}: ${messageOf(error)}`)
      throw error
    }
  if (made.size === 0) return []
  // Server-side apply would remove the entries that are left out.
  const kept = (owner.status?.resourceClaimStatuses ?? []).filter(({ name }) => !made.has(name))
  return [...kept, ...[...made].map(([name, resourceClaimName]) => ({ name, resourceClaimName }))]
}

/** The name of the claim, which is made unless it is there. Throws code 'NotFound' where there is no template. */
export async function makeClaim(
  { kit, key, claims, templates }: MakingWork,
  owner: ApiObject,
  name: string,
  templateName: string,
): Promise<string> {
  const { namespace, uid = '' } = owner.metadata
  const before = claims.cache.byIndex('owner', uid).find(({ metadata }) => metadata.annotations?.[claimAnnotation] === name)
  if (before) return before.metadata.name
  const template = templates.cache.get(`${namespace}/${templateName}`)
  if (!template) {
    const missing = `resourceclaimtemplate.resource.k8s.io "${templateName}" not found`
    throw new CodedError('NotFound', `resource claim template "${templateName}": ${missing}`)
  }
  return (await createDependent(kit, key, claims, claimOf(owner, name, template))).metadata.name
}

function claimOf({ apiVersion, kind, metadata }: ApiObject, claimName: string, { spec }: ResourceClaimTemplate): ResourceClaim {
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
      ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
    },
    spec: spec.spec,
  }
}

/** Both names, each cut in proportion where they are too long together. */
function prefixOf(owner: string, claim: string): string {
  const prefix = `${owner}-${claim}-`
  if (prefix.length <= baseCharactersMax) return prefix
  const cut = (text: string): string => text.slice(0, Math.floor((text.length * baseCharactersMax) / prefix.length))
  return `${cut(owner)}-${cut(claim)}`
}
