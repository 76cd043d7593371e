/** Converts authorizer attributes to a SubjectAccessReview spec (apiserver/plugin/pkg/authorizer/webhook). */
import { parseFieldSelector } from '../../api/meta/fields.js'
import { parseLabelSelector } from '../../api/meta/labels.js'
import type { SubjectAccessReviewSpec } from '../../api/types/authorization-v1.js'
import type { FieldSelectorRequirement, LabelSelectorRequirement } from '../../api/types/meta-v1.js'
import type { Attributes } from './authorizer.js'

export function reviewSpecOf({ user, verb, resource, path = '', ...selectors }: Attributes): SubjectAccessReviewSpec {
  const { name, uid, groups, extra } = user
  return {
    user: name,
    ...(uid ? { uid } : {}),
    ...(groups.length > 0 ? { groups: [...groups] } : {}),
    ...(extra ? { extra: Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]])) } : {}),
    ...(resource
      ? {
          resourceAttributes: {
            namespace: resource.namespace,
            verb,
            group: resource.group,
            version: resource.version,
            resource: resource.resource,
            subresource: resource.subresource,
            name: resource.name,
            ...part('fieldSelector', fieldRequirements(selectors.fieldSelector)),
            ...part('labelSelector', labelRequirements(selectors.labelSelector)),
          },
        }
      : { nonResourceAttributes: { path, verb } }),
  }
}

const part = <T>(name: string, requirements: readonly T[]): object => (requirements.length > 0 ? { [name]: { requirements } } : {})

/** A malformed selector is left out of the review. The request handler rejects it later with its own error. */
function parseOrEmpty<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read()
  } catch {
    return []
  }
}

function fieldRequirements(text = ''): readonly FieldSelectorRequirement[] {
  return parseOrEmpty(() => parseFieldSelector(text)).map(({ field, value, equal }) => ({
    key: field,
    operator: equal ? 'In' : 'NotIn',
    values: [value],
  }))
}

const operators: Readonly<Record<string, string>> = {
  '=': 'In',
  '==': 'In',
  in: 'In',
  '!=': 'NotIn',
  notin: 'NotIn',
  exists: 'Exists',
  '!': 'DoesNotExist',
}

/** A review cannot express numeric comparisons. Dropping them widens the selector, so the review covers more than the request. */
function labelRequirements(text = ''): readonly LabelSelectorRequirement[] {
  return parseOrEmpty(() => parseLabelSelector(text)).flatMap(({ key, operator, values }) => {
    const known = operators[operator]
    return known ? [{ key, operator: known, ...(values.length > 0 ? { values: [...values] } : {}) }] : []
  })
}
