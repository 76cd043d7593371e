/** The MutatingAdmissionPolicy plugin. Each mutation sees the result of the previous ones (policy/mutating/dispatcher.go). */
import { Evaluator } from '../../../api/cel/admission.js'
import { ConstructedObject, toJson, typeNameErrors } from '../../../api/cel/mutation-types.js'
import { type CompiledMutation, compileMutatingPolicy, type MutatingPolicy } from '../../../api/cel/policy.js'
import { CelError, List, type Value } from '../../../api/cel/values.js'
import type { Kind } from '../../../api/kind.js'
import { apiVersionOf, type KubeObject } from '../../../api/meta/object.js'
import { ApiError } from '../../../api/meta/status.js'
import { applyJsonPatch, TestFailed } from '../../../api/patch/json-patch.js'
import { atomicPaths } from '../../../api/patch/typed-atomics.js'
import { mergeTyped } from '../../../api/patch/typed-merge.js'
import { typedErrors } from '../../../api/patch/typed-validate.js'
import { typeOf } from '../../../api/patch/typed-value.js'
import type { ObjectSchema } from '../../../api/schema/types.js'
import type { MutatingAdmissionPolicyBindingSpec, MutatingAdmissionPolicySpec } from '../../../api/types/admissionregistration-v1.js'
import { retryWhenResolved } from '../../authz/pending-decision.js'
import type { Attributes } from '../attributes.js'
import { changeObject, Reinvocation } from '../changes.js'
import { type ExpressionPorts, namespaceFor, subjectOf, viewOf, wireOf } from '../expressions.js'
import { forbiddenBy, PolicyDenial } from '../forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin, Round } from '../plugin.js'
import { conditionsHold } from './conditions.js'
import { hooksFor, type Invocation, isMisconfigured, policyBudget } from './hooks.js'

type MutatingInvocation = Invocation<MutatingAdmissionPolicySpec, MutatingAdmissionPolicyBindingSpec>
type Fields = Readonly<Record<string, unknown>>

const pluginName = 'MutatingAdmissionPolicy'
const compiled = new WeakMap<KubeObject, MutatingPolicy>()
const compiledOf = (policy: MutatingInvocation['policy']): MutatingPolicy => {
  const known = compiled.get(policy) ?? compileMutatingPolicy(policy.spec)
  compiled.set(policy, known)
  return known
}

/** A mutation failed to evaluate or to apply. The policy's failurePolicy decides the outcome. */
class MutationError extends Error {}

export function mutatingPolicies(ports: ExpressionPorts): AdmissionPlugin {
  return {
    name: pluginName,
    gate: 'MutatingAdmissionPolicy',
    handlesUnstored: true,
    admit(attributes, context, round) {
      if (attributes.isInternal || attributes.operation === 'DELETE') return
      return admit({ attributes, context, ports }, round)
    },
  }
}

interface Admission {
  readonly attributes: Attributes
  readonly context: AdmissionContext
  readonly ports: ExpressionPorts
}
interface Denial {
  readonly message: string
  readonly reason: string
}

async function admit(admission: Admission, round: Round): Promise<void> {
  const { attributes, context, ports } = admission
  const hooks = await hooksFor<MutatingAdmissionPolicySpec, MutatingAdmissionPolicyBindingSpec>('mutating', attributes, context, ports)
  if (hooks.length === 0) return
  const reinvocation = Reinvocation.of(pluginName, round, attributes)
  const unusable: Denial[] = []
  const failed: Denial[] = []
  let anyApplied = false
  for (const hook of hooks) {
    const { policy, binding } = hook
    const ignores = policy.spec.failurePolicy === 'Ignore'
    const deny = (list: Denial[], why: string, reason: string): void => {
      if (!ignores) list.push({ message: `${describe(policy, binding)} denied request: ${why}`, reason })
    }
    if (isMisconfigured(hook)) deny(unusable, hook.problem, 'Forbidden')
    else
      for (const param of hook.params) {
        const { failures, isApplied } = await mutate(admission, hook, param, reinvocation)
        for (const why of failures) deny(failed, why, 'Invalid')
        anyApplied ||= isApplied
      }
  }
  // With reinvocationPolicy IfNeeded, even the policy that made the last change is reinvoked.
  if (anyApplied) reinvocation.changed()
  reinvocation.leave(attributes)
  const denials = [...unusable, ...failed]
  const [first] = denials
  if (!first) return
  const { details } = forbiddenBy(attributes, first.message).status
  throw new PolicyDenial(pluginName, 403, first.reason, first.message, { ...details, causes: denials.map(({ message }) => ({ message })) })
}

const describe = (policy: KubeObject, binding: KubeObject | undefined): string =>
  binding ? `policy '${policy.metadata.name}' with binding '${binding.metadata.name}'` : `policy "${policy.metadata.name}"`

interface Outcome {
  /** The error messages of the mutations that failed. */
  readonly failures: readonly string[]
  /** Whether any mutation succeeded. */
  readonly isApplied: boolean
}

/** Runs the policy with one parameter object. */
async function mutate(
  { attributes, context, ports }: Admission,
  { policy, binding, kind }: MutatingInvocation,
  param: KubeObject | undefined,
  reinvocation: Reinvocation,
): Promise<Outcome> {
  const { conditions, variables, mutations } = compiledOf(policy)
  const namespace = await namespaceFor(attributes, context.lookup)
  const params = param && wireOf(param, ports.registry)
  const snapshot = async () => {
    const view = await viewOf(attributes, kind, ports)
    return { view, subject: { ...subjectOf(view, ports, namespace), params } }
  }
  const first = await snapshot()
  const holds = await retryWhenResolved(() => conditionsHold(conditions, first.subject, policy.spec.failurePolicy === 'Ignore'))
  if (typeof holds === 'object') return { failures: [holds.error], isApplied: false }
  const id = [policy, binding, param].map((one) => `${one?.metadata.namespace ?? ''}/${one?.metadata.name ?? ''}`).join(' ')
  if (!holds || !reinvocation.isDue(id)) return { failures: [], isApplied: false }
  const failures: string[] = []
  let changed = false
  let isApplied = false
  for (const mutation of mutations) {
    const { view, subject } = await snapshot()
    try {
      const value = await retryWhenResolved(() => new Evaluator(subject, policyBudget, variables.byName).evaluate(mutation.change))
      if (value instanceof CelError) throw new MutationError(value.message)
      if (await changeObject(view, (before, schema) => applied(mutation, value, before, { schema, kind }), ports)) changed = true
      isApplied = true
    } catch (error) {
      if (!(error instanceof Error) || error instanceof ApiError) throw error
      failures.push(error.message)
    }
  }
  if (changed) reinvocation.changed()
  if (policy.spec.reinvocationPolicy === 'IfNeeded') reinvocation.saw(id)
  return { failures, isApplied }
}

/** The request's kind, and the schema of its body, which for a subresource may be of another kind. */
interface Body {
  readonly schema: ObjectSchema
  readonly kind: Kind
}

/** Returns the mutated object. Throws MutationError. */
const applied = ({ mutation }: CompiledMutation, value: Value, before: Fields, body: Body): unknown =>
  mutation.patchType === 'JSONPatch' ? patched(value, before) : merged(value, before, body)

function checkTypeNames(values: readonly (Value | undefined)[]): void {
  const wrong = values.flatMap(typeNameErrors)
  if (wrong.length > 0) throw new MutationError(`type mismatch: ${wrong.join('\n')}`)
}

function patched(value: Value, before: Fields): unknown {
  const operations = value instanceof List ? [...value] : []
  checkTypeNames(operations.map((operation) => (operation instanceof ConstructedObject ? operation.fields.get('value') : undefined)))
  try {
    return applyJsonPatch(before, operations.map(toJson))
  } catch (error) {
    if (!(error instanceof ApiError) || !(error.cause instanceof Error)) throw error
    if (error.cause instanceof TestFailed) return before
    throw new MutationError(`JSON Patch: ${error.cause.message}`)
  }
}

function merged(value: Value, { apiVersion, kind, ...before }: Fields, body: Body): unknown {
  checkTypeNames([value])
  const patchError = (why: string): MutationError => new MutationError(`error applying patch: ${why}`)
  const type = typeOf(body.schema)
  const configuration = { ...(toJson(value) as Fields), apiVersion, kind }
  // Upstream looks the type up in the OpenAPI document of the resource's group, which lacks a foreign kind such as Scale.
  if (apiVersion !== apiVersionOf(body.kind))
    throw patchError(`failed to convert patch object to typed object: no corresponding type for ${apiVersion}, Kind=${kind}`)
  const errors = typedErrors(type, configuration)
  if (errors) throw patchError(`failed to convert patch object to typed object: ${errors}`)
  const atomics = atomicPaths(type, configuration)
  if (atomics.length > 0)
    throw patchError(`invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomics.join(', ')}`)
  return mergeTyped(type, { ...before, apiVersion, kind }, configuration)
}
