/**
 * The authorizer library, as in `authorizer.group('apps').resource('deployments').check('create').allowed()` (pkg/cel/library/authz.go).
 */
import { nameRules } from '../../validation/names.js'
import { noOverload } from '../compare.js'
import { boolType, stringType, structType, type Type } from '../types.js'
import { CelError, Opaque, type Value } from '../values.js'
import { type Library, member, type Overload } from './declare.js'

/** The subject of a check: the request's user, or a service account. */
type Principal = 'user' | { readonly namespace: string; readonly name: string }

/** An authorization check that an expression requests. */
export interface AccessCheck {
  readonly asker: Principal
  readonly verb: string
  /** The URL path, for a non-resource check. */
  readonly path?: string
  readonly group?: string
  readonly resource?: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
  readonly fieldSelector?: string
  readonly labelSelector?: string
}
interface Decision {
  readonly allowed: boolean
  readonly reason?: string
  readonly error?: string
}
export type Decide = (check: AccessCheck) => Decision

const name = (kind: string): Type => structType(`kubernetes.authorization.${kind}`)
export const authorizerType = name('Authorizer')
const pathType = name('PathCheck')
const groupType = name('GroupCheck')
export const resourceCheckType = name('ResourceCheck')
const decisionType = name('Decision')

/** A partly built check: an Authorizer, PathCheck, GroupCheck or ResourceCheck. */
class CheckBuilder extends Opaque {
  readonly typeName: string
  readonly decide: Decide
  readonly check: Omit<AccessCheck, 'verb'>
  constructor(type: Type, decide: Decide, check: Omit<AccessCheck, 'verb'>) {
    super()
    this.typeName = type.name
    this.decide = decide
    this.check = check
  }
  equals(other: Value): boolean | CelError {
    return other instanceof CheckBuilder ? other === this : noOverload()
  }
}

class DecisionValue extends Opaque {
  readonly typeName = decisionType.name
  readonly decision: Decision
  constructor(decision: Decision) {
    super()
    this.decision = decision
  }
  equals(other: Value): boolean | CelError {
    return other instanceof DecisionValue ? other === this : noOverload()
  }
}

export const authorizer = (decide: Decide): Value => new CheckBuilder(authorizerType, decide, { asker: 'user' })

/** Returns the value of `authorizer.requestResource`: a check on the requested resource. */
export const resourceCheck = (decide: Decide, check: Omit<AccessCheck, 'verb' | 'asker'>): Value =>
  new CheckBuilder(resourceCheckType, decide, { asker: 'user', ...check })

const isBlank = (text: string): boolean => text.trim() === ''
const withField =
  (type: Type, field: Exclude<keyof AccessCheck, 'verb' | 'asker'>, blank?: string) =>
  (builder: CheckBuilder, value: string): Value =>
    blank !== undefined && isBlank(value)
      ? new CelError(blank)
      : new CheckBuilder(type, builder.decide, { ...builder.check, [field]: value })

function serviceAccount(builder: CheckBuilder, namespace: string, account: string): Value {
  if (nameRules['dns-subdomain'](account, false).length > 0) return new CelError('Invalid service account name')
  if (nameRules['dns-label'](namespace, false).length > 0) return new CelError('Invalid service account namespace')
  return new CheckBuilder(authorizerType, builder.decide, { asker: { namespace, name: account } })
}

const runCheck = ({ decide, check }: CheckBuilder, verb: string): Value => new DecisionValue(decide({ ...check, verb }))
const fieldSetter = (id: string, field: 'subresource' | 'namespace' | 'name' | 'fieldSelector' | 'labelSelector'): readonly Overload[] => [
  member(id, [resourceCheckType, stringType], resourceCheckType, withField(resourceCheckType, field)),
]
const decisionGetter = (id: string, type: Type, read: (decision: Decision) => Value): readonly Overload[] => [
  member(id, [decisionType], type, ({ decision }: DecisionValue) => read(decision)),
]

export const authorizerFunctions: Library = {
  path: [member('authorizer_path', [authorizerType, stringType], pathType, withField(pathType, 'path', 'path must not be empty'))],
  group: [member('authorizer_group', [authorizerType, stringType], groupType, withField(groupType, 'group'))],
  serviceAccount: [member('authorizer_serviceaccount', [authorizerType, stringType, stringType], authorizerType, serviceAccount)],
  resource: [
    member(
      'groupcheck_resource',
      [groupType, stringType],
      resourceCheckType,
      withField(resourceCheckType, 'resource', 'resource must not be empty'),
    ),
  ],
  subresource: fieldSetter('resourcecheck_subresource', 'subresource'),
  namespace: fieldSetter('resourcecheck_namespace', 'namespace'),
  name: fieldSetter('resourcecheck_name', 'name'),
  fieldSelector: fieldSetter('authorizer_fieldselector', 'fieldSelector'),
  labelSelector: fieldSetter('authorizer_labelselector', 'labelSelector'),
  check: [
    member('pathcheck_check', [pathType, stringType], decisionType, runCheck),
    member('resourcecheck_check', [resourceCheckType, stringType], decisionType, runCheck),
  ],
  errored: decisionGetter('decision_errored', boolType, ({ error }) => error !== undefined),
  error: decisionGetter('decision_error', stringType, ({ error = '' }) => error),
  allowed: decisionGetter('decision_allowed', boolType, ({ allowed }) => allowed),
  reason: decisionGetter('decision_reason', stringType, ({ reason = '' }) => reason),
}
