/**
 * Validates webhook configurations (pkg/apis/admissionregistration/validation). An update may keep values that older API versions allowed:
 * side effects, unknown review versions and duplicate names.
 */
import { repeats } from '../../../../base/lists.js'
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../types/admissionregistration-v1.js'
import { each, same } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, invalid, notSupported, required } from '../field-path.js'
import { isDns1035Label } from '../names.js'
import { validateFullyQualifiedName, validateWebhookClient } from '../webhook-client.js'
import {
  failurePolicies,
  matchPolicies,
  optionalEnum,
  validateMatchConditions,
  validateOptionalSelector,
  validateRuleWithOperations,
} from './match.js'

type Webhook = ValidatingWebhook & Partial<Pick<MutatingWebhook, 'reinvocationPolicy'>>
type Configuration = ValidatingWebhookConfiguration | MutatingWebhookConfiguration

const reviewVersions = ['v1', 'v1beta1']
const noSideEffects = ['None', 'NoneOnDryRun']
const anySideEffects = ['None', 'NoneOnDryRun', 'Some', 'Unknown']
const reinvocationPolicies = ['IfNeeded', 'Never']

interface ValidationOptions {
  readonly noSideEffects: boolean
  readonly knownVersion: boolean
  readonly uniqueNames: boolean
  readonly conditions: boolean
}

const strictOptions: ValidationOptions = { noSideEffects: true, knownVersion: true, uniqueNames: true, conditions: true }

const webhooksOf = (object: Configuration): readonly Webhook[] => object.webhooks ?? []

export const validateWebhookConfiguration = (object: Configuration): FieldError[] =>
  validateConfiguration(webhooksOf(object), strictOptions)

export function validateWebhookConfigurationUpdate(object: Configuration, before: Configuration): FieldError[] {
  const old = webhooksOf(before)
  const names = old.map(({ name }) => name).filter(Boolean)
  return validateConfiguration(webhooksOf(object), {
    noSideEffects: old.every(({ sideEffects }) => noSideEffects.includes(sideEffects)),
    knownVersion: old.every(({ admissionReviewVersions }) => hasKnownVersion(admissionReviewVersions)),
    uniqueNames: new Set(names).size === names.length,
    conditions: !old.some(({ matchConditions: previous }, i) => previous?.length && same(previous, webhooksOf(object)[i]?.matchConditions)),
  })
}

const hasKnownVersion = (versions: readonly string[] | undefined): boolean =>
  (versions ?? []).some((version) => reviewVersions.includes(version))

function validateConfiguration(webhooks: readonly Webhook[], options: ValidationOptions): FieldError[] {
  const seen = new Set<string>()
  return each(webhooks, field('webhooks'), (hook, path) => {
    const errors = [
      ...validateWebhook(hook, path, options),
      ...validateVersions(hook.admissionReviewVersions, path.child('admissionReviewVersions'), options),
    ]
    if (options.uniqueNames && hook.name && seen.has(hook.name)) errors.push(duplicate(path.child('name'), hook.name))
    seen.add(hook.name)
    return errors
  })
}

function validateWebhook(hook: Webhook, path: FieldPath, options: ValidationOptions): FieldError[] {
  const { timeoutSeconds } = hook
  const tooLong = timeoutSeconds !== undefined && (timeoutSeconds > 30 || timeoutSeconds < 1)
  return [
    ...validateFullyQualifiedName(hook.name, path.child('name')),
    ...each(hook.rules, path.child('rules'), validateRuleWithOperations),
    ...optionalEnum(hook.failurePolicy, path.child('failurePolicy'), failurePolicies),
    ...optionalEnum(hook.matchPolicy, path.child('matchPolicy'), matchPolicies),
    ...validateSideEffects(hook.sideEffects, path.child('sideEffects'), options.noSideEffects ? noSideEffects : anySideEffects),
    ...(tooLong ? [invalid(path.child('timeoutSeconds'), timeoutSeconds, 'the timeout value must be between 1 and 30 seconds')] : []),
    ...validateOptionalSelector(hook.namespaceSelector, path.child('namespaceSelector')),
    ...validateOptionalSelector(hook.objectSelector, path.child('objectSelector')),
    ...optionalEnum(hook.reinvocationPolicy, path.child('reinvocationPolicy'), reinvocationPolicies),
    ...validateWebhookClient(hook.clientConfig ?? {}, path.child('clientConfig')),
    ...(options.conditions ? validateMatchConditions(hook.matchConditions, path.child('matchConditions')) : []),
  ]
}

function validateSideEffects(value: string | undefined, path: FieldPath, allowed: readonly string[]): FieldError[] {
  if (value === undefined) return [required(path, `must specify one of ${allowed.join(', ')}`)]
  return allowed.includes(value) ? [] : [notSupported(path, value, allowed)]
}

function validateVersions(list: readonly string[] | undefined, path: FieldPath, { knownVersion }: ValidationOptions): FieldError[] {
  const known = reviewVersions.join(', ')
  if (!list?.length) return [required(path, `must specify one of ${known}`)]
  const isRepeat = repeats(list)
  return [
    ...each(list, path, (version, at, i) => {
      if (isRepeat[i]) return [invalid(at, version, 'duplicate version')]
      return isDns1035Label(version).map((text) => invalid(at, version, text))
    }),
    ...(knownVersion && !hasKnownVersion(list) ? [invalid(path, list, `must include at least one of ${known}`)] : []),
  ]
}
