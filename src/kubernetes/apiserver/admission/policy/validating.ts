/** The ValidatingAdmissionPolicy plugin. A failed validation denies the request, warns or adds an audit annotation (policy/validating). */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { getOwn } from '../../../../base/records.js'
import { type AdmissionInput, Evaluator } from '../../../api/cel/admission.js'
import { type CompiledValidation, compileValidatingPolicy, type ValidatingPolicy } from '../../../api/cel/policy.js'
import { CelError, type Value } from '../../../api/cel/values.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { ValidatingAdmissionPolicyBindingSpec, ValidatingAdmissionPolicySpec } from '../../../api/types/admissionregistration-v1.js'
import { byteLength } from '../../../api/validation/names.js'
import { retryWhenResolved } from '../../authz/pending-decision.js'
import type { Attributes } from '../attributes.js'
import { type ExpressionPorts, namespaceFor, subjectOf, viewOf, wireOf } from '../expressions.js'
import { forbiddenBy, PolicyDenial } from '../forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from '../plugin.js'
import { conditionsHold } from './conditions.js'
import { hooksFor, type Invocation, isMisconfigured, policyBudget } from './hooks.js'

const messageBytesMax = 5 * 1024
/** The failures in one audit annotation. Before 1.37 it has only the first. */
const auditedFailuresMax = 50
const annotationLengthMax = 10 * 1024
const codes: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 }

type ValidatingInvocation = Invocation<ValidatingAdmissionPolicySpec, ValidatingAdmissionPolicyBindingSpec>

interface Decision {
  readonly message: string
  readonly reason: string
  /** The validation's index in the policy. */
  readonly index: number
}
interface Verdict {
  readonly denials: readonly Decision[]
  /** Errors from auditAnnotations expressions. They deny the request regardless of the binding's validationActions. */
  readonly failures: readonly string[]
  readonly annotations: readonly (readonly [string, string])[]
}

const compiled = new WeakMap<KubeObject, ValidatingPolicy>()
const compiledOf = (policy: ValidatingInvocation['policy']): ValidatingPolicy => {
  const known = compiled.get(policy) ?? compileValidatingPolicy(policy.spec)
  compiled.set(policy, known)
  return known
}

export function validatingPolicies(ports: ExpressionPorts): AdmissionPlugin {
  return {
    name: 'ValidatingAdmissionPolicy',
    handlesUnstored: true,
    validate(attributes, context) {
      if (attributes.isInternal) return
      return validate(attributes, context, ports)
    },
  }
}

/** `who` names the policy and binding. */
interface Denial {
  readonly who: string
  readonly message: string
  readonly reason: string
}

async function validate(attributes: Attributes, context: AdmissionContext, ports: ExpressionPorts): Promise<void> {
  const denials: Denial[] = []
  const audited: object[] = []
  const auditAnnotations = new Map<string, Set<string>>()
  const hooks = await hooksFor<ValidatingAdmissionPolicySpec, ValidatingAdmissionPolicyBindingSpec>(
    'validating',
    attributes,
    context,
    ports,
  )
  for (const hook of hooks) {
    const { policy, binding } = hook
    const who = `ValidatingAdmissionPolicy '${policy.metadata.name}'${binding ? ` with binding '${binding.metadata.name}'` : ''}`
    if (isMisconfigured(hook)) {
      if (policy.spec.failurePolicy !== 'Ignore') denials.push({ who, message: hook.problem, reason: 'Invalid' })
      continue
    }
    for (const verdict of await verdictsOf(hook, attributes, context, ports)) {
      for (const decision of verdict.denials) denials.push(...applyActions(decision, hook, attributes, { who, audited }))
      for (const message of verdict.failures) denials.push({ who, message, reason: 'Invalid' })
      for (const [key, value] of verdict.annotations) {
        const name = `${policy.metadata.name}/${key}`
        auditAnnotations.set(name, (auditAnnotations.get(name) ?? new Set()).add(value.slice(0, annotationLengthMax)))
      }
    }
  }
  if (audited.length > 0) {
    const kept = audited.slice(0, minorOf(context.gates.kubernetesVersion) < 37 ? 1 : auditedFailuresMax)
    attributes.annotate?.('validation.policy.admission.k8s.io/validation_failure', JSON.stringify(kept))
  }
  for (const [name, values] of auditAnnotations) attributes.annotate?.(name, [...values].join(', '))
  const [first] = denials
  if (!first) return
  const message = `${first.who} denied request: ${first.message}`
  const { message: whole, status } = forbiddenBy(attributes, message)
  throw new PolicyDenial(first.who, getOwn(codes, first.reason) ?? 422, first.reason, whole, { ...status.details, causes: [{ message }] })
}

/** Applies the binding's validationActions to a failed validation. Returns a denial if they include Deny. */
function applyActions(
  decision: Decision,
  { policy, binding }: ValidatingInvocation,
  attributes: Attributes,
  { who, audited }: { who: string; audited: object[] },
): Denial[] {
  const { message, reason, index } = decision
  const actions = binding.spec.validationActions ?? []
  if (actions.includes('Warn')) attributes.warn(`Validation failed for ${who}: ${message}`)
  if (actions.includes('Audit')) {
    const failure = {
      message,
      policy: policy.metadata.name,
      binding: binding.metadata.name,
      expressionIndex: index,
      validationActions: actions,
    }
    audited.push(failure)
  }
  return actions.includes('Deny') ? [{ who, message, reason }] : []
}

/** Returns one verdict for each of the binding's parameter objects. */
async function verdictsOf(
  { policy, kind, params }: ValidatingInvocation,
  attributes: Attributes,
  context: AdmissionContext,
  ports: ExpressionPorts,
): Promise<Verdict[]> {
  const own = compiledOf(policy)
  const view = await viewOf(attributes, kind, ports)
  const shown = subjectOf(view, ports, await namespaceFor(attributes, context.lookup))
  const ignores = policy.spec.failurePolicy === 'Ignore'
  const verdicts: Verdict[] = []
  for (const param of params) {
    const subject = { ...shown, params: param && wireOf(param, ports.registry) }
    verdicts.push(await retryWhenResolved(() => verdictOf(own, subject, ignores)))
  }
  return verdicts
}

const nothing: Verdict = { denials: [], failures: [], annotations: [] }

function verdictOf(policy: ValidatingPolicy, subject: AdmissionInput, ignores: boolean): Verdict {
  const failed = (message: string): Verdict => (ignores ? nothing : { ...nothing, denials: [{ message, reason: 'Invalid', index: 0 }] })
  const holds = conditionsHold(policy.conditions, subject, ignores)
  if (typeof holds === 'object') return failed(holds.error)
  if (!holds) return nothing
  const { byName } = policy.variables
  try {
    const evaluator = new Evaluator(subject, policyBudget, byName)
    const denials = policy.validations.flatMap((one, index) => evaluateValidation(one, index, evaluator, ignores))
    return { denials, ...evaluateAnnotations(policy, new Evaluator(subject, policyBudget, byName), ignores) }
  } catch (error) {
    // The evaluator throws when its cost budget is exhausted.
    if (error instanceof Error) return failed(error.message)
    throw error
  }
}

function evaluateValidation(
  { validation, rule, message }: CompiledValidation,
  index: number,
  evaluator: Evaluator,
  ignores: boolean,
): Decision[] {
  const value = evaluator.evaluate(rule)
  if (value === true) return []
  if (value instanceof CelError) return ignores ? [] : [{ message: value.message, reason: 'Invalid', index }]
  const failureMessage =
    (message && textIn(evaluator.evaluate(message))) || validation.message?.trim() || `failed expression: ${validation.expression.trim()}`
  return [{ message: failureMessage, reason: validation.reason ?? 'Invalid', index }]
}

/** Returns the result of a messageExpression, or '' unless it is a single line within the size limit. */
function textIn(value: Value): string {
  const text = typeof value === 'string' ? value.trim() : ''
  return text.includes('\n') || byteLength(text) > messageBytesMax ? '' : text
}

function evaluateAnnotations(
  { annotations }: ValidatingPolicy,
  evaluator: Evaluator,
  ignores: boolean,
): Pick<Verdict, 'annotations' | 'failures'> {
  const failures: string[] = []
  const found: [string, string][] = []
  for (const { annotation, value: expression } of annotations) {
    const value = evaluator.evaluate(expression)
    if (value instanceof CelError) {
      if (!ignores) failures.push(value.message)
    } else if (typeof value === 'string' && value.trim()) found.push([annotation.key, value.trim()])
  }
  return { annotations: found, failures }
}
