/** Validates the scheduling fields: affinity, tolerations, taints, topology spread constraints and scheduling gates. */
import { repeats } from '../../../../base/lists.js'
import { mergesSpreadKeys } from '../../kinds/core/pod-affinity.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { LabelSelector } from '../../meta/object.js'
import type {
  Affinity,
  NodeAffinity,
  PodAffinity,
  PodAffinityTerm,
  Taint,
  Toleration,
  TopologySpreadConstraint,
} from '../../types/core-v1.js'
import { dnsLabel, each, oneOf, positive, qualifiedName } from '../checks.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { isLabelValue } from '../names.js'
import { validateNodeSelector, validateNodeSelectorTerm } from './node-selector.js'
import type { PodValidationOptions } from './pod-rules.js'

const requiredTerms = 'requiredDuringSchedulingIgnoredDuringExecution'
const preferredTerms = 'preferredDuringSchedulingIgnoredDuringExecution'

export function validateAffinity(affinity: Affinity | undefined, path: FieldPath, options: PodValidationOptions): FieldError[] {
  return [
    ...validateNodeAffinity(affinity?.nodeAffinity, path.child('nodeAffinity'), options),
    ...validatePodAffinity(affinity?.podAffinity, path.child('podAffinity'), options),
    ...validatePodAffinity(affinity?.podAntiAffinity, path.child('podAntiAffinity'), options),
  ]
}

function validateNodeAffinity(affinity: NodeAffinity | undefined, path: FieldPath, options: PodValidationOptions): FieldError[] {
  const needed = affinity?.[requiredTerms]
  return [
    ...(needed ? validateNodeSelector(needed, path.child(requiredTerms), options.allowInvalidNodeAffinityValues) : []),
    ...each(affinity?.[preferredTerms], path.child(preferredTerms), ({ weight, preference }, at) => [
      ...validateWeightRange(weight, at),
      ...validateNodeSelectorTerm(preference ?? {}, at.child('preference'), true),
    ]),
  ]
}

const validateWeightRange = (weight: number | undefined, path: FieldPath): FieldError[] =>
  (weight ?? 0) < 1 || (weight ?? 0) > 100 ? [invalid(path.child('weight'), weight ?? 0, 'must be in the range 1-100')] : []

function validatePodAffinity(affinity: PodAffinity | undefined, path: FieldPath, options: PodValidationOptions): FieldError[] {
  return [
    ...each(affinity?.[requiredTerms], path.child(requiredTerms), (term, at) => validateAffinityTerm(term, at, options)),
    ...each(affinity?.[preferredTerms], path.child(preferredTerms), ({ weight, podAffinityTerm }, at) => [
      ...validateWeightRange(weight, at),
      ...validateAffinityTerm(podAffinityTerm ?? { topologyKey: '' }, at.child('podAffinityTerm'), options),
    ]),
  ]
}

function validateAffinityTerm(term: PodAffinityTerm, path: FieldPath, options: PodValidationOptions): FieldError[] {
  const topologyKey = term.topologyKey ?? ''
  const at = path.child('topologyKey')
  return [
    ...validateLabelSelector(term.labelSelector, path.child('labelSelector'), { allowInvalidValues: options.allowInvalidSelectorValues }),
    ...validateLabelSelector(term.namespaceSelector, path.child('namespaceSelector'), {
      allowInvalidValues: options.allowInvalidSelectorValues,
    }),
    ...errorsOf(term.namespaces ?? [], (name) => dnsLabel(name, path.child('namespace'))),
    ...validateLabelKeys(term, path),
    ...(topologyKey ? [] : [required(at, 'can not be empty')]),
    ...qualifiedName(topologyKey, at),
  ]
}

interface LabelKeys {
  readonly labelSelector?: LabelSelector | undefined
  readonly matchLabelKeys?: readonly string[] | undefined
  readonly mismatchLabelKeys?: readonly string[] | undefined
}

/**
 * A key in matchLabelKeys must not have been in the selector before the server merged it in (ValidateMatchLabelKeysAndMismatchLabelKeys).
 */
function validateLabelKeys(
  { labelSelector: selector, matchLabelKeys = [], mismatchLabelKeys = [] }: LabelKeys,
  path: FieldPath,
): FieldError[] {
  const errors: FieldError[] = []
  for (const [name, keys] of Object.entries({ matchLabelKeys, mismatchLabelKeys })) {
    if (keys.length === 0) continue
    if (!selector) errors.push(forbiddenField(path.child(name), 'must not be specified when labelSelector is not set'))
    else errors.push(...each(keys, path.child(name), qualifiedName))
  }
  const selected = new Set(Object.keys(selector?.matchLabels ?? {}))
  const lastIndexes = new Map(matchLabelKeys.map((key, i) => [key, i]))
  for (const { key } of selector?.matchExpressions ?? []) {
    const index = lastIndexes.get(key)
    if (index !== undefined && selected.has(key))
      errors.push(invalid(path.index(index), key, 'exists in both matchLabelKeys and labelSelector'))
    selected.add(key)
  }
  const mismatched = new Set(mismatchLabelKeys)
  const inBoth = each(matchLabelKeys, path.child('matchLabelKeys'), (key, at) =>
    mismatched.has(key) ? [invalid(at, key, 'exists in both matchLabelKeys and mismatchLabelKeys')] : [],
  )
  return [...errors, ...inBoth]
}

export function validateTopologySpread(
  constraints: readonly TopologySpreadConstraint[] | undefined,
  path: FieldPath,
  options: PodValidationOptions,
): FieldError[] {
  // An object that the rule in force would reject is held to the other rule.
  const usesOlderRule = mergesSpreadKeys(options.gates) === options.allowOverlappingSpreadKeys
  const pairs = (constraints ?? []).map(({ topologyKey, whenUnsatisfiable }) => JSON.stringify([topologyKey, whenUnsatisfiable]))
  const isRepeatedLater = repeats(pairs.reverse()).reverse()
  return each(constraints, path, (constraint, at, i) => {
    const { topologyKey, whenUnsatisfiable: action, minDomains, nodeAffinityPolicy, nodeTaintsPolicy } = constraint
    const errors = positive(constraint.maxSkew, at.child('maxSkew'))
    if (!topologyKey) errors.push(required(at.child('topologyKey'), 'can not be empty'))
    errors.push(...oneOf(action, at.child('whenUnsatisfiable'), ['DoNotSchedule', 'ScheduleAnyway']))
    if (isRepeatedLater[i]) errors.push(duplicate(at.child('{topologyKey, whenUnsatisfiable}'), `{${topologyKey}, ${action}}`))
    if (minDomains !== undefined) {
      errors.push(...positive(minDomains, at.child('minDomains')))
      if (action !== 'DoNotSchedule')
        errors.push(
          invalid(at.child('minDomains'), minDomains, `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action ?? ''}`),
        )
    }
    for (const [name, policy] of Object.entries({ nodeAffinityPolicy, nodeTaintsPolicy }))
      if (policy !== undefined) errors.push(...oneOf(policy, at.child(name), ['Honor', 'Ignore']))
    errors.push(...(usesOlderRule ? validateSpreadKeys(constraint, at.child('matchLabelKeys')) : validateLabelKeys(constraint, at)))
    return options.allowInvalidSpreadSelectors
      ? errors
      : [...errors, ...validateLabelSelector(constraint.labelSelector, at.child('labelSelector'))]
  })
}

/** The older rule, which predates merging the keys into the selector (ValidateMatchLabelKeysInTopologySpread). */
function validateSpreadKeys({ labelSelector: selector, matchLabelKeys = [] }: TopologySpreadConstraint, path: FieldPath): FieldError[] {
  const selected = new Set([...Object.keys(selector?.matchLabels ?? {}), ...(selector?.matchExpressions ?? []).map(({ key }) => key)])
  return [
    ...(selector || matchLabelKeys.length === 0 ? [] : [forbiddenField(path, 'must not be specified when labelSelector is not set')]),
    ...each(matchLabelKeys, path, (key, at) => [
      ...qualifiedName(key, at),
      ...(selected.has(key) ? [invalid(at, key, 'exists in both matchLabelKeys and labelSelector')] : []),
    ]),
  ]
}

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']

export function validateTolerations(list: readonly Toleration[] | undefined, path: FieldPath): FieldError[] {
  return each(list, path, ({ key = '', operator = '', value = '', effect = '', tolerationSeconds }, at) => {
    const errors = key ? qualifiedName(key, at.child('key')) : []
    if (!key && operator !== 'Exists')
      errors.push(
        invalid(at.child('operator'), operator, 'operator must be Exists when `key` is empty, which means "match all values and all keys"'),
      )
    if (tolerationSeconds !== undefined && effect !== 'NoExecute')
      errors.push(invalid(at.child('effect'), effect, "effect must be 'NoExecute' when `tolerationSeconds` is set"))
    if (operator === 'Equal' || operator === '') {
      const messages = isLabelValue(value)
      if (messages.length > 0) errors.push(invalid(at.child('operator'), value, messages.join(';')))
    } else if (operator === 'Exists') {
      if (value) errors.push(invalid(at.child('operator'), value, "value must be empty when `operator` is 'Exists'"))
    } else {
      // The feature gate for Lt and Gt is off, but upstream's message lists them anyway.
      const compares = operator === 'Lt' || operator === 'Gt'
      errors.push(notSupported(at.child('operator'), operator, ['Equal', 'Exists', ...(compares ? ['Lt', 'Gt'] : [])]))
    }
    return effect ? [...errors, ...oneOf(effect, at.child('effect'), effects)] : errors
  })
}

/** Equal for tolerations that differ only in tolerationSeconds. */
export const tolerationIdentity = ({ key = '', operator = '', value = '', effect = '' }: Toleration): string =>
  JSON.stringify([key, operator, value, effect])

/** An update may only add tolerations or change their tolerationSeconds. */
export function validateOnlyAddedTolerations(
  list: readonly Toleration[] | undefined,
  old: readonly Toleration[] | undefined,
  path: FieldPath,
): FieldError[] {
  const kept = new Set(list?.map(tolerationIdentity))
  if (old?.some((toleration) => !kept.has(tolerationIdentity(toleration))))
    return [forbiddenField(path, 'existing toleration can not be modified except its tolerationSeconds')]
  return validateTolerations(list, path)
}

export function validateTaints(list: readonly Taint[] | undefined, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  return each(list, path, (taint, at) => {
    const { key = '', value = '', effect = '' } = taint
    const messages = isLabelValue(value)
    const errors = [
      ...qualifiedName(key, at.child('key')),
      ...(messages.length > 0 ? [invalid(at.child('value'), value, messages.join(';'))] : []),
      ...(effect ? oneOf(effect, at.child('effect'), effects) : [required(at.child('effect'))]),
    ]
    const name = JSON.stringify([key, effect])
    if (seen.has(name)) {
      const { detail, ...error } = duplicate(at, { Key: key, Value: value, Effect: effect, TimeAdded: taint.timeAdded ?? null })
      errors.push({ ...error, detail: `${detail}: taints must be unique by key and effect pair` })
    }
    seen.add(name)
    return errors
  })
}

/** Gate names must be qualified names and unique. */
export function validateSchedulingGates(list: readonly { readonly name: string }[] | undefined, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  return each(list, path, ({ name = '' }, at) => {
    const errors = qualifiedName(name, at)
    if (seen.has(name)) errors.push(duplicate(at, name))
    seen.add(name)
    return errors
  })
}
