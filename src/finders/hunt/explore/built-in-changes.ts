/**
 * Chooses the edits that a hunt makes to the user's sample object if it has a built-in kind. Most fields of such a kind mean nothing to an
 * operator, so the edits come from a fixed table and not from the schema.
 */
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { type Edit, type Path, valueAt } from './edits.js'
import { childOf, type Field } from './field.js'
import type { Subject } from './subject.js'
import { usualValues } from './values.js'

export interface BuiltInChanges {
  /** Candidates for the one change that is not undone, best first. */
  readonly lasting: readonly Edit[]
  /** Pairs of an edit and the edit that undoes it. */
  readonly undone: readonly (readonly [Edit, Edit])[]
}

const container = ['spec', 'template', 'spec', 'containers', 0]
const workload = { lasting: [[...container, 'image']], count: ['spec', 'replicas'] }
/** The fields that users commonly update. Any other kind gets only changes to its metadata. */
const fieldsByKind: Readonly<Record<string, { readonly lasting: readonly Path[]; readonly count?: Path }>> = {
  Deployment: workload,
  StatefulSet: workload,
  DaemonSet: { lasting: workload.lasting },
  ReplicaSet: { lasting: [], count: workload.count },
  CronJob: { lasting: [['spec', 'jobTemplate', ...container, 'image']] },
  Service: {
    lasting: [
      ['spec', 'ports', 0, 'port'],
      ['spec', 'externalName'],
    ],
  },
  Ingress: { lasting: [['spec', 'rules', 0, 'host']] },
  HorizontalPodAutoscaler: { lasting: [['spec', 'maxReplicas']] },
}

/**
 * Fixed texts for new values. A hunt's plans are not masked, so a Secret's new values must not be derived from its old ones. Reports mask
 * these texts wherever they occur.
 */
const changedValue = 'changed-by-hunt'
const addedValue = 'added-by-hunt'
const addedKey = 'explored'
/** Matches the label and annotation keys that tools add or that only describe the object, and so are unlikely to control an operator. */
const plainKey =
  /^(app$|(app|kubectl|deployment|pod-security)\.kubernetes\.io\/|kubernetes\.io\/(metadata\.name|description|service-account\.\w+)$|(meta\.)?helm\.sh\/)/

export const fieldAt = ({ root }: Pick<Subject, 'root'>, path: Path): Field => path.reduce(childOf, root)

/** Returns the edits for the sample. Images are changed only if `canPull` is set, which means that any image can be pulled. */
export function builtInChanges(subject: Subject, canPull: boolean): BuiltInChanges {
  const { object } = subject
  const { lasting = [], count } = fieldsByKind[object.kind] ?? {}
  const paths = lasting.filter((path) => valueAt(object, path) !== undefined && (canPull || path.at(-1) !== 'image'))
  const data = dataChanges(subject)
  return {
    lasting: [...data.lasting, ...paths.flatMap((path) => nextValue(subject, path))],
    undone: [...data.undone, ...optOut(object), ...(count ? [scaling(object, count)] : [])],
  }
}

function nextValue(subject: Subject, path: Path): Edit[] {
  const [value] = usualValues(fieldAt(subject, path))
  return value === undefined ? [] : [{ path, value }]
}

/**
 * Returns the edits to a Secret or ConfigMap. Only a value that is a single word is replaced, because an operator may parse a longer one as
 * a file or a certificate. If there is no such value, a key is added.
 */
function dataChanges({ object }: Subject): BuiltInChanges {
  const { kind, data, stringData, immutable, type = 'Opaque' } = object
  if (!['Secret', 'ConfigMap'].includes(kind) || immutable) return { lasting: [], undone: [] }
  const isSecret = kind === 'Secret'
  const set = (key: string, text: string): Edit => ({ path: ['data', key], value: isSecret ? btoa(text) : text })
  const decoded = Object.entries<string>(data ?? {}).map(([key, value]) => [key, isSecret ? atob(value ?? '') : value] as const)
  const texts = type === 'Opaque' ? [...decoded, ...Object.entries<string>(stringData ?? {})] : []
  const [key = `${addedKey}-lasting`, text = ''] = texts.find(([, one]) => /^[^\s{[]{1,64}$/.test(one)) ?? []
  const replacement = isSecret ? changedValue : nextWord(text)
  return { lasting: [set(key, replacement)], undone: [[set(addedKey, addedValue), { path: ['data', addedKey] }]] }
}

/** Returns a different word of the same type: a boolean is negated, and the last number in a word is incremented. */
function nextWord(word: string): string {
  if (word === 'true' || word === 'false') return String(word === 'false')
  return /\d/.test(word) ? word.replace(/\d{1,9}(?=\D*$)/, (digits) => String(Number(digits) + 1)) : changedValue
}

/**
 * Returns edits that remove the first meaningful annotation or label and put it back. It is often what makes the operator act on the
 * object.
 */
function optOut({ metadata }: Unstructured): [Edit, Edit][] {
  const entries = (['annotations', 'labels'] as const).flatMap((map) =>
    Object.entries(metadata[map] ?? {}).flatMap(([key, value]) => (plainKey.test(key) ? [] : [{ path: ['metadata', map, key], value }])),
  )
  return entries.slice(0, 1).map((entry) => [{ path: entry.path }, entry])
}

function scaling(object: Unstructured, path: Path): [Edit, Edit] {
  const value = Number(valueAt(object, path) ?? 1)
  return [
    { path, value: value + 1 },
    { path, value },
  ]
}
