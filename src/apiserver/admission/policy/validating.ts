/** ValidatingAdmissionPolicy: policies judge what is written and deny, warn or note it (policy/validating). */

import { Asking, type Subject } from '../../../api/cel/admission.js'
import { type CompiledValidation, compileValidatingPolicy, type ValidatingPolicy } from '../../../api/cel/policy.js'
import { Fault, type Value } from '../../../api/cel/values.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { ApiError } from '../../../api/meta/status.js'
import type { ValidatingAdmissionPolicyBindingSpec, ValidatingAdmissionPolicySpec } from '../../../api/types/admissionregistration-v1.js'
import { byteLength } from '../../../api/validation/names.js'
import { getOwn } from '../../../base/records.js'
import { whenAnswered } from '../../authz/unanswered.js'
import type { Attributes } from '../attributes.js'
import { type ExpressionPorts, namespaceFor, subjectOf, viewOf, wireOf } from '../expressions.js'
import { forbiddenBy } from '../forbidden-by.js'
import type { AdmissionPlugin, AdmissionWorld } from '../plugin.js'
import { conditionsHold } from './conditions.js'
import { hooksFor, type Invocation, isMisconfigured, isPolicy, policyBudget } from './hooks.js'

const messageBytesMax = 5 * 1024
const annotationLengthMax = 10 * 1024
const codes: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 }

type ValidatingInvocation = Invocation<ValidatingAdmissionPolicySpec, ValidatingAdmissionPolicyBindingSpec>

interface Decision {
  readonly message: string
  readonly reason: string
  /** The place of the validation. */
  readonly index: number
}
interface Verdict {
  readonly denials: readonly Decision[]
  /** Errors of audit annotations: they deny whatever the binding does with denials. */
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
    judgesUnstored: true,
    validate(attributes, world) {
      if (attributes.ownWrite || isPolicy(attributes)) return
      return validate(attributes, world, ports)
    },
  }
}

/** Why a request is denied, by whom. */
interface Denial {
  readonly who: string
  readonly message: string
  readonly reason: string
}

async function validate(attributes: Attributes, world: AdmissionWorld, ports: ExpressionPorts): Promise<void> {
  const denials: Denial[] = []
  const notes = new Map<string, Set<string>>()
  const hooks = await hooksFor<ValidatingAdmissionPolicySpec, ValidatingAdmissionPolicyBindingSpec>('validating', attributes, world, ports)
  for (const hook of hooks) {
    const { policy, binding } = hook
    const who = `ValidatingAdmissionPolicy '${policy.metadata.name}'${binding ? ` with binding '${binding.metadata.name}'` : ''}`
    if (isMisconfigured(hook)) {
      if (policy.spec.failurePolicy !== 'Ignore') denials.push({ who, message: hook.problem, reason: 'Invalid' })
      continue
    }
    for (const verdict of await verdictsOf(hook, attributes, world, ports)) {
      for (const decision of verdict.denials) denials.push(...enforced(decision, hook, attributes, who))
      for (const message of verdict.failures) denials.push({ who, message, reason: 'Invalid' })
      for (const [key, value] of verdict.annotations) {
        const name = `${policy.metadata.name}/${key}`
        notes.set(name, (notes.get(name) ?? new Set()).add(value.slice(0, annotationLengthMax)))
      }
    }
  }
  for (const [name, values] of notes) attributes.annotate?.(name, [...values].join(', '))
  const [first] = denials
  if (!first) return
  const message = `${first.who} denied request: ${first.message}`
  const { message: whole, status } = forbiddenBy(attributes, message)
  throw new ApiError(getOwn(codes, first.reason) ?? 422, first.reason, whole, { ...status.details, causes: [{ message }] })
}

/** Does what the binding wants of a denial; gives it back where the request is to be denied. */
function enforced(decision: Decision, { policy, binding }: ValidatingInvocation, attributes: Attributes, who: string): Denial[] {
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
    attributes.annotate?.('validation.policy.admission.k8s.io/validation_failure', JSON.stringify([failure]))
  }
  return actions.includes('Deny') ? [{ who, message, reason }] : []
}

/** One verdict for each of the binding's parameters. */
async function verdictsOf(
  { policy, kind, params }: ValidatingInvocation,
  attributes: Attributes,
  world: AdmissionWorld,
  ports: ExpressionPorts,
): Promise<Verdict[]> {
  const own = compiledOf(policy)
  const view = await viewOf(attributes, kind, ports)
  const shown = subjectOf(view, ports, await namespaceFor(attributes, world.lookup))
  const ignores = policy.spec.failurePolicy === 'Ignore'
  const verdicts: Verdict[] = []
  for (const param of params) {
    const subject = { ...shown, params: param && wireOf(param, ports.registry) }
    verdicts.push(await whenAnswered(() => verdictOf(own, subject, ignores)))
  }
  return verdicts
}

const nothing: Verdict = { denials: [], failures: [], annotations: [] }

function verdictOf(policy: ValidatingPolicy, subject: Subject, ignores: boolean): Verdict {
  const failed = (message: string): Verdict => (ignores ? nothing : { ...nothing, denials: [{ message, reason: 'Invalid', index: 0 }] })
  const holds = conditionsHold(policy.conditions, subject, ignores)
  if (typeof holds === 'object') return failed(holds.error)
  if (!holds) return nothing
  const { byName } = policy.variables
  try {
    const asking = new Asking(subject, policyBudget, byName)
    const denials = policy.validations.flatMap((one, index) => judged(one, index, asking, ignores))
    return { denials, ...annotated(policy, new Asking(subject, policyBudget, byName), ignores) }
  } catch (error) {
    // Asking ends with an error when nothing is left of the budget.
    if (error instanceof Error) return failed(error.message)
    throw error
  }
}

function judged({ validation, rule, message }: CompiledValidation, index: number, asking: Asking, ignores: boolean): Decision[] {
  const value = asking.ask(rule)
  if (value === true) return []
  if (value instanceof Fault) return ignores ? [] : [{ message: value.message, reason: 'Invalid', index }]
  const said =
    (message && textIn(asking.ask(message))) || validation.message?.trim() || `failed expression: ${validation.expression.trim()}`
  return [{ message: said, reason: validation.reason ?? 'Invalid', index }]
}

/** A message that is of use: one line, and not too long. */
function textIn(value: Value): string {
  const text = typeof value === 'string' ? value.trim() : ''
  return text.includes('\n') || byteLength(text) > messageBytesMax ? '' : text
}

function annotated({ annotations }: ValidatingPolicy, asking: Asking, ignores: boolean): Pick<Verdict, 'annotations' | 'failures'> {
  const failures: string[] = []
  const found: [string, string][] = []
  for (const { annotation, value: expression } of annotations) {
    const value = asking.ask(expression)
    if (value instanceof Fault) {
      if (!ignores) failures.push(value.message)
    } else if (typeof value === 'string' && value.trim()) found.push([annotation.key, value.trim()])
  }
  return { annotations: found, failures }
}
