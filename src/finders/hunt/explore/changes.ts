/** Lists the changes to a sample that are worth testing, the most promising first. */
import { basicContext } from './contexts.js'
import type { Edit } from './edits.js'
import { ancestorsOf, childrenOf, type Field, isCount, isEmbedded, isNamed, isPause, isReference, isScalar } from './field.js'
import { badValue, isImage, shapeValues } from './shapes.js'
import { edgeValues, requiredPart, usualValues } from './values.js'

export interface Change {
  readonly field: Field
  /**
   * - usual: a value that a user might choose, which must have an effect
   * - edge: zero, an empty or extreme value, or a further choice of an enum
   * - remove: the removal of an optional field
   * - bad: a value with which pods cannot start, to test the rollback
   * - section: a new object with only one of its optional numbers
   */
  readonly type: 'usual' | 'edge' | 'remove' | 'bad' | 'section'
  /** The first that is valid is tested. For a usual change, the others are tried if it has no effect. */
  readonly values: readonly unknown[]
  /** Lower is more promising. */
  readonly rank: number
}

export const fieldsMax = 20_000
const depthMax = 12
const enumValuesMax = 6

/**
 * Lists the fields below `root`, breadth first. A known Kubernetes type, such as an affinity, is changed as a whole. Its own fields are
 * listed only if `leadsToWanted` holds for it, or if the sample sets it and its schema declares them.
 */
export function fieldsOf(root: Field, leadsToWanted: (field: Field) => boolean = () => false): Field[] {
  const fields = childrenOf(root)
  for (const field of fields) {
    if (fields.length >= fieldsMax) break
    const isSpelledOut = field.value !== undefined && field.schema.properties
    const isChangedAsWhole = shapeValues(field) && !leadsToWanted(field) && !isSpelledOut
    if (!isChangedAsWhole && field.path.length < depthMax) fields.push(...childrenOf(field))
  }
  return fields.slice(0, fieldsMax)
}

export function changesOf(fields: readonly Field[]): Change[] {
  return fields.flatMap(changesOfField).sort((a, b) => a.rank - b.rank)
}

/** What each type of change adds to the rank of its field. A usual change adds nothing. */
const penalty = { bad: 0.5, remove: 1.2, edge: 1.5, section: 1.8, edgeOfUnset: 2.5 }

/**
 * Fields that the sample sets rank first, and then those near them. These tend to be the operator's own, whereas deep ones tend to belong
 * to an embedded pod template. The depth breaks ties.
 */
function rankOfField(field: Field): number {
  const unsetPenalty = isEmbedded(field) ? 3 : 1
  const missingParents = ancestorsOf(field).filter(({ value, path }) => value === undefined && path.length > 1).length
  return (field.value === undefined ? unsetPenalty : 0) + 2 * missingParents + field.path.length / 100
}

function changesOfField(field: Field): Change[] {
  const isItem = typeof field.path.at(-1) === 'number'
  if (isItem || (field.path.length === 1 && field.name === 'spec')) return []
  const isSet = field.value !== undefined
  const base = rankOfField(field)
  const usual = usualValues(field)
  const isChoice = Boolean(field.schema.enum) || field.schema.type === 'boolean'
  const further = isChoice ? usual.slice(1, enumValuesMax) : []
  const bad = badValue(field)
  const edgePenalty = isSet ? penalty.edge : penalty.edgeOfUnset
  const changes: Omit<Change, 'field'>[] = [
    { type: 'usual', values: usual.slice(0, enumValuesMax), rank: base },
    ...further.map((value) => ({ type: 'edge' as const, values: [value], rank: base + penalty.edge })),
    ...edgeValues(field).map((value, i) => ({ type: 'edge' as const, values: [value], rank: base + edgePenalty + i })),
    { type: 'remove', values: isSet && !field.isRequired ? [undefined] : [], rank: base + penalty.remove },
    { type: 'section', values: isSet ? [] : partialSections(field), rank: base + penalty.section },
    { type: 'bad', values: bad === undefined ? [] : [bad], rank: base + penalty.bad },
  ]
  return changes.filter(({ values }) => values.length > 0).map((change) => ({ ...change, field }))
}

/** Returns values for an object that set only one optional number. Some operators apply defaults only if the whole object is absent. */
function partialSections(field: Field): object[] {
  if (field.schema.type !== 'object' || isEmbedded(field) || shapeValues(field)) return []
  const children = childrenOf(field)
  const number = children.find(({ schema, isRequired }) => schema.type === 'integer' && !isRequired)
  return number && children.length > 1 ? usualValues(number).map((value) => ({ ...requiredPart(field), [number.name]: value })) : []
}

/** Edits that are likely to give the operator work, and unlikely to be refused. `canPull`: whether any image can be pulled. */
export function safeEdits(fields: readonly Field[], canPull: boolean): Edit[] {
  // A lower rank is tried first, and a field without a rank is not safe to edit.
  const rankOf = (field: Field): number | undefined => {
    const isSet = field.value !== undefined
    if (isFixed(field) || basicContext(field).some(({ path }) => path.length > 1)) return undefined
    if (isNamed(field, /^(min|max)/)) return undefined
    if (isCount(field)) return isSet ? 0 : 2
    if (isImage(field)) return isSet && canPull ? 1 : undefined
    if (isPause(field) || isReference(field) || isNamed(field, /\b(name|version|storage|size|id|mode|type)$/)) return undefined
    if (isNamed(field, /\b(labels|annotations|env|requests)$/)) return isSet ? 4 : 5
    if (!isScalar(field)) return isSet ? 6 : undefined
    return isSet ? 3 : 7
  }
  return fields
    .flatMap((field) => {
      const rank = typeof field.path.at(-1) === 'number' ? undefined : rankOf(field)
      const [value] = rank === undefined ? [] : usualValues(field)
      return rank === undefined || value === undefined ? [] : [{ rank, path: field.path, value }]
    })
    .sort((a, b) => a.rank - b.rank)
    .map(({ path, value }) => ({ path, value }))
}

/** Guesses whether a field cannot be updated, from its CEL rules, description and name. The dry run of a creation cannot show that. */
export function isFixed(field: Field): boolean {
  const lineage = [field, ...ancestorsOf(field)]
  const coversField = (rule: string, owner: Field): boolean => {
    const freezesOwner = /self\s*==\s*oldSelf|oldSelf\s*==\s*self\b(?!\.)/.test(rule)
    return owner === field || freezesOwner || rule.includes(field.name)
  }
  const hasTransitionRule = lineage.some((owner) =>
    owner.schema['x-kubernetes-validations']?.some(({ rule }) => rule.includes('oldSelf') && coversField(rule, owner)),
  )
  const isUsuallyImmutable = lineage.some((one) => isNamed(one, /\b(storage|persistence|selector|claim)\b/))
  return hasTransitionRule || isCreateOnly(field) || isUsuallyImmutable
}

/** Whether the field's description states that it cannot be changed after creation. */
export const isCreateOnly = ({ schema: { description = '' } }: Field): boolean =>
  /\bimmutable\b|\b(cannot|can't|can not|may not) be (changed|updated|modified)|\bonly (\w+ ){0,3}(at|on|during|upon) creation/i.test(
    description,
  )

/** Why a correct operator may show no effect of this field, if there is such a reason. */
export function whyUnobservable(field: Field): string | undefined {
  const { description = '', type, enum: choices } = field.schema
  if (
    /deprecated|no effect|\b(not|never|no longer) (yet )?(used|implemented|supported)|\b(is|are) ignored|informational/i.test(description)
  )
    return 'its description says that it may be unused'
  if (isNamed(field, /\b(resync|requeue|reconcil\w+|refresh|poll\w*|renew\w*|retry|retries|backoff|ttl|sync)\b/))
    return "it may only set the operator's own timers"
  const isFilter = /\b(selectors?|match\w*|avoid|exclude[ds]?|include[ds]?|ignored?|filters?|namespaces)\b/
  if (type !== 'boolean' && [field, ...ancestorsOf(field)].some((one) => isNamed(one, isFilter) && !isNamed(one, /\bnode selector$/)))
    return 'it selects objects, and a generated value matches none'
  if (type === 'string' && !choices && field.value === undefined && isNamed(field, /\b(mode|type|policy|strategy|format|provider|kind)$/))
    return 'its schema does not list its values'
  return undefined
}
