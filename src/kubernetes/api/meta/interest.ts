/**
 * An interest describes the part of a collection that an informer needs, such as the pods that any Service selects. Unlike a label
 * selector, it can have alternatives. The informer filters by it, and the API server does so too, to avoid sending the other objects.
 */
import { getOwn } from '../../../base/records.js'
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

/** The maximum length of an interest as JSON. It bounds the request header, the work for each object and the number of terms. */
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

/** A wider term, without the namespace and the labels. It is the same for all objects that a controller reconciles. */
export function generalized({ namespace: _namespace, labels: _labels, ...rest }: InterestTerm): InterestTerm {
  return rest
}

/** Returns an interest that includes all of `terms`. Above the length limit they are generalized, and if need be it includes everything. */
export function interestIn(terms: readonly InterestTerm[]): Interest {
  return distinctIfFew(terms) ?? distinctIfFew(terms.map(generalized)) ?? [{}]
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
