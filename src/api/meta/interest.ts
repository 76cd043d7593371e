/**
 * An interest describes the part of a collection that an informer needs, such as the pods that any Service selects. Unlike a label
 * selector, it can have alternatives. The informer filters by it, and the API server does so too, to avoid sending the other objects.
 */
import { getOwn } from '../../base/records.js'
import type { ObjectMeta } from '../types/meta-v1.js'

/** One alternative of an interest. It includes the objects that match all of its fields, so an empty term includes every object. */
export interface InterestTerm {
  readonly namespace?: string | undefined
  /** The kind of the object's controller, or '' for an object without one. */
  readonly controller?: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly finalizers?: readonly string[] | undefined
}

/** Includes the objects that any of its terms includes. */
export type Interest = readonly InterestTerm[]

/** The maximum length of an interest as JSON. It bounds both the request header and the work for each object. */
const interestCharactersMax = 8_000

/** The narrowest term that includes an object with this metadata. */
export function termOf({ namespace, labels, ownerReferences, finalizers }: Partial<ObjectMeta>): InterestTerm {
  return { namespace, controller: ownerReferences?.find(({ controller }) => controller)?.kind ?? '', labels, finalizers }
}

/** Whether one of the interest's terms includes every object that `term` does. */
export function covers(interest: Interest, term: InterestTerm): boolean {
  for (const wider of interest) if (implies(term, wider)) return true
  return false
}

function implies(term: InterestTerm, { namespace, controller, labels, finalizers }: InterestTerm): boolean {
  if (namespace !== undefined && namespace !== term.namespace) return false
  if (controller !== undefined && controller !== term.controller) return false
  for (const key in labels) if (getOwn(term.labels ?? {}, key) !== labels[key]) return false
  return finalizers?.every((one) => term.finalizers?.includes(one)) ?? true
}

/**
 * Returns an interest that includes all of `terms`. If it would exceed the length limit, it is widened: first the labels are dropped, then
 * the namespaces, and finally all fields.
 */
export function interestIn(terms: readonly InterestTerm[]): Interest {
  const inNamespaces = terms.map(({ labels: _, ...rest }) => rest)
  const anywhere = inNamespaces.map(({ namespace: _, ...rest }) => rest)
  return distinctIfFew(terms) ?? distinctIfFew(inNamespaces) ?? distinctIfFew(anywhere) ?? [{}]
}

function distinctIfFew(terms: readonly InterestTerm[]): Interest | undefined {
  const distinct: InterestTerm[] = []
  let characters = 1
  for (const term of terms) {
    if (covers(distinct, term)) continue
    distinct.push(term)
    characters += JSON.stringify(term).length + 1
    if (characters > interestCharactersMax) return undefined
  }
  return distinct
}
