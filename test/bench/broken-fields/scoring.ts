/** Decides whether an answer of `why` names a change, and what the check of manifests says that it did not say before the change. */
import type { Blocker, ManifestResult } from '../../../src/library/sim.js'
import type { Manifest } from './applications.js'
import { type Change, keyOf } from './changes.js'
import type { Answer } from './live.js'

export interface Changed {
  readonly change: Change
  /** The changed object, before and after. */
  readonly before: Manifest
  readonly after: Manifest
}

/** Whether the text has the word, and not just as a part of a longer name or number. */
function has(text: string, word: unknown): boolean {
  return new RegExp(`(?<![\\w-])${String(word).replace(/[^\w]/g, '\\$&')}(?![\\w-])`).test(text)
}

const flatten = (blockers: readonly Blocker[] = []): Blocker[] => blockers.flatMap((one) => [one, ...flatten(one.blockers)])
const lineOf = ({ object, message }: Blocker): string => `${object.kind} ${object.name} ${message}`
const generatedKinds = ['Pod', 'ReplicaSet', 'Job', 'PersistentVolumeClaim']

/** These keys are also ordinary words in a message, so they count only when they follow their parent key, as in `service.name`. */
const commonKeys = ['name', 'key', 'value', 'type', 'path', 'port', 'number', 'kind', 'app', 'image', 'host', 'namespace']

function namesField(text: string, { path, from, to }: Change): boolean {
  const key = keyOf(path)
  const parent = path.slice(0, path.lastIndexOf(key))
  const keyed = commonKeys.includes(key) ? new RegExp(`\\b${keyOf(parent)}(\\[[^\\]]*\\])?\\.${key}\\b`).test(text) : has(text, key)
  const words = (value: unknown) => String(value).split(/[^\w.-]+/)
  const newWords = to === undefined ? [] : words(to).filter((word) => word.length > 1 && !words(from).includes(word))
  return keyed || (newWords.length > 0 && newWords.every((word) => has(text, word)))
}

/**
 * Scores how precisely an answer of `why` points at the change:
 * - 'field': a line that concerns the changed object has the field's name or its wrong value.
 * - 'object': a line is about the changed object, or mentions it with its kind. If the user asked about that object, or the line is about
 *   an object generated from it, such as a pod, the line must also be a root cause.
 * - 'miss': neither.
 *
 * Only the lines of blockers count, not the chain of writes or the list of what was checked. Lines that the unchanged application also has
 * are ignored.
 */
export function scoreAnswer(answer: Answer, unchanged: readonly Answer[], { change, before, after }: Changed): 'field' | 'object' | 'miss' {
  const names = [before.metadata.name, after.metadata.name]
  if (answer.error) return names[1] !== names[0] && has(answer.error, names[1]) ? 'field' : 'miss'
  const old = new Set(unchanged.flatMap(({ explanation }) => flatten(explanation?.blockers).map(lineOf)))
  const lines = flatten(answer.explanation?.blockers).filter((one) => !old.has(lineOf(one)))
  const isIt = ({ object }: Blocker) => [before.kind, after.kind].includes(object.kind) && names.includes(object.name)
  const isMadeFromIt = ({ object }: Blocker) =>
    Boolean(before.spec?.template ?? before.spec?.jobTemplate) &&
    generatedKinds.includes(object.kind) &&
    new RegExp(`(^|-)${after.metadata.name}(-\\d+|(-[a-z0-9]{5,10}){1,2})$`).test(object.name)
  const mention = new RegExp(`\\b${after.kind}s?[ /]"?([\\w-]+/)?(${names.join('|')})(?![\\w-])`, 'i')
  const isMentioned = ({ message }: Blocker) => mention.test(message)
  const isAsked = answer.asked === `${after.kind.toLowerCase()}/${after.metadata.name}`
  const concerned = lines.filter((one) => isIt(one) || isMadeFromIt(one) || isMentioned(one))
  if (concerned.some(({ message }) => namesField(message, change))) return 'field'
  const isCause = (one: Blocker) => one.blockers.length === 0 || (!isAsked && !isMadeFromIt(one))
  return concerned.some(isCause) ? 'object' : 'miss'
}

export interface Remark {
  readonly id: string
  readonly message: string
}
export type Checked = Pick<ManifestResult, 'outcome'> & { readonly findings: readonly Remark[]; readonly notes: readonly Remark[] }

/** Returns the findings and notes that the unchanged application lacks. A remark that differs only by the object's new name is not new. */
export function newRemarks(checked: Checked, unchanged: Checked, { before, after }: Changed): Pick<Checked, 'findings' | 'notes'> {
  const tailOf = ({ kind, metadata }: Manifest) => `/${metadata.namespace ?? 'default'}/${kind.toLowerCase()}/${metadata.name}`
  const oldId = (id: string) => (id.endsWith(tailOf(after)) ? id.slice(0, -tailOf(after).length) + tailOf(before) : id)
  const without = (remarks: readonly Remark[], old: readonly Remark[]) =>
    remarks.filter(({ id }) => !old.some((one) => one.id === oldId(id)))
  return { findings: without(checked.findings, unchanged.findings), notes: without(checked.notes, unchanged.notes) }
}
