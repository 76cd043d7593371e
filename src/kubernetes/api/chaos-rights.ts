/** What the API server's ChaosAuthorization plugin and the chaos controller agree on. */
import type { KubeObject } from './meta/object.js'

export const meshGroup = 'chaos-mesh.org'
export const planGroup = 'troupe.dev'
/** Troupe's own chaos CRDs have this label, with the value `troupe`. */
export const managedByLabel = 'app.kubernetes.io/managed-by'

/** The API server sets it on a chaos object whose writer is not a cluster administrator. */
export const rightsAnnotation = 'troupe.dev/chaos-rights'
/** 'unchecked' means that the CRD was not Troupe's at the time, so the object must not run. */
export type WriterRights = 'namespaced' | 'unchecked'

export interface ResourceRight {
  readonly verb: string
  readonly group: string
  readonly resource: string
  readonly subresource?: string
  readonly namespace: string
  readonly name?: string
}

/** A right that the writer of a chaos object needs because of `field`. */
export type RequiredRight = { readonly field: string } & (
  | { readonly type: 'administrator'; readonly to: string }
  | ({ readonly type: 'resource' } & ResourceRight)
  | { readonly type: 'get'; readonly url: string }
)

/** What the API server needs of the plan parser. Both throw code 'InvalidPlan'. */
export interface ChaosParser {
  /** Throws if the spec does not parse. */
  requiredRights(object: KubeObject): readonly RequiredRight[]
  /** Throws for a mistake in a new spec, such as a duration without a unit. */
  checkWrittenObject(object: KubeObject): void
}
