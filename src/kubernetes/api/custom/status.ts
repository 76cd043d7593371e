/**
 * Computes the status of a CustomResourceDefinition: its accepted names, whether it is established, and its schema and API approval
 * conditions (apiextensions-apiserver's pkg/controller/{status,establish,nonstructuralschema,apiapproval}).
 */
import { conditionIs, removeConditions, setCondition } from '../meta/conditions.js'
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionCondition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionStatus,
} from '../types/apiextensions-v1.js'
import { approvalConditionOf } from '../validation/apiextensions/approval.js'
import { structuralErrors, unsupportedFeature } from '../validation/apiextensions/structural.js'
import { type FieldError, field, invalid } from '../validation/field-path.js'

type Condition = Omit<CustomResourceDefinitionCondition, 'lastTransitionTime'>

/** Whether the condition of this type is True. */
export function hasCondition({ status }: CustomResourceDefinition, type: string): boolean {
  return conditionIs(status?.conditions, type, 'True')
}

/**
 * Returns the desired status of a CRD. `others` are all CRDs of its group, and `now` is an RFC 3339 time. With `isSchemaChecked`, the
 * NonStructuralSchema condition stays as it is, which saves two passes over the schema.
 */
export function definitionStatus(
  definition: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
  now: string,
  isSchemaChecked = false,
): CustomResourceDefinitionStatus {
  const { accepted, condition } = acceptNames(definition, others)
  const set = (found: Condition): void => {
    conditions = setCondition(conditions, found, now)
  }
  let conditions: readonly CustomResourceDefinitionCondition[] = definition.status?.conditions ?? []
  set(condition)
  if (!hasCondition(definition, 'Established')) set(condition.status === 'True' ? established : notAccepted)
  const setOrRemove = (type: string, found: Condition | undefined): void => {
    if (found) set(found)
    else conditions = removeConditions(conditions, type)
  }
  if (!isSchemaChecked) setOrRemove('NonStructuralSchema', structureCondition(definition))
  setOrRemove('KubernetesAPIApprovalPolicyConformant', approvalConditionOf(definition))
  return { ...definition.status, conditions: [...conditions], acceptedNames: accepted }
}

const established: Condition = {
  type: 'Established',
  status: 'True',
  reason: 'InitialNamesAccepted',
  message: 'the initial names have been accepted',
}
const notAccepted: Condition = { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' }

const namesOf = ({ status }: CustomResourceDefinition): CustomResourceDefinitionNames | undefined => status?.acceptedNames

/** Accepts each name unless another CRD of the group has it. A conflicting name keeps its previously accepted value. */
function acceptNames(
  definition: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
): { readonly accepted: CustomResourceDefinitionNames; readonly condition: Condition } {
  const { names } = definition.spec
  const before = namesOf(definition) ?? { plural: '', kind: '' }
  const taken = others.filter((other) => other.metadata?.name !== definition.metadata?.name).map(namesOf)
  const resources = new Set(taken.flatMap((other) => (other ? [other.plural, other.singular, ...(other.shortNames ?? [])] : [])))
  const kinds = new Set(taken.flatMap((other) => (other ? [other.kind, other.listKind] : [])))
  const accepted: CustomResourceDefinitionNames = { ...before }
  let problem: Condition | undefined
  const conflicts = (reason: string, texts: readonly string[]): boolean => {
    if (texts.length === 0) return false
    const message = texts.length === 1 ? (texts[0] as string) : `[${texts.join(', ')}]`
    problem = { type: 'NamesAccepted', status: 'False', reason, message }
    return true
  }
  const inUse = (name: string | undefined, was: string | undefined, used: ReadonlySet<string | undefined>): string[] =>
    name !== was && name !== undefined && used.has(name) ? [`${JSON.stringify(name)} is already in use`] : []
  if (!conflicts('PluralConflict', inUse(names.plural, before.plural, resources))) accepted.plural = names.plural
  if (!conflicts('SingularConflict', inUse(names.singular, before.singular, resources))) accepted.singular = names.singular
  const ownShortNames = new Set(before.shortNames)
  const short = (names.shortNames ?? []).filter((name) => !ownShortNames.has(name)).flatMap((name) => inUse(name, undefined, resources))
  if (!conflicts('ShortNamesConflict', short)) accepted.shortNames = names.shortNames
  if (!conflicts('KindConflict', inUse(names.kind, before.kind, kinds))) accepted.kind = names.kind
  if (!conflicts('ListKindConflict', inUse(names.listKind, before.listKind, kinds))) accepted.listKind = names.listKind
  accepted.categories = names.categories
  return {
    accepted: Object.fromEntries(
      Object.entries(accepted).filter(([, value]) => value !== undefined),
    ) as unknown as CustomResourceDefinitionNames,
    condition: problem ?? { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' },
  }
}

/** Returns the NonStructuralSchema condition. Stored CRDs may predate the requirement for structural schemas. */
function structureCondition({ spec }: CustomResourceDefinition): Condition | undefined {
  const errors: FieldError[] = []
  if (spec.preserveUnknownFields) errors.push(invalid(field('spec', 'preserveUnknownFields'), true, 'must be false'))
  for (const [i, { name, schema }] of spec.versions.entries()) {
    if (!schema?.openAPIV3Schema) continue
    const unreadable = unsupportedFeature(schema.openAPIV3Schema)
    if (unreadable !== undefined)
      return {
        type: 'NonStructuralSchema',
        status: 'Unknown',
        reason: 'StructuralError',
        message: `failed to check validation schema for version ${name}: ${unreadable}`,
      }
    errors.push(...structuralErrors(schema.openAPIV3Schema, field('spec', 'versions').index(i).child('schema', 'openAPIV3Schema')))
  }
  const texts = errors.map(({ field: at, detail }) => `${at}: ${detail}`)
  if (texts.length === 0) return undefined
  return {
    type: 'NonStructuralSchema',
    status: 'True',
    reason: 'Violations',
    message: texts.length === 1 ? (texts[0] as string) : `[${texts.join(', ')}]`,
  }
}
