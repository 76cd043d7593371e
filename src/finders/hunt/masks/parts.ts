/**
 * A hunt masks the values that vary between its runs without faults, and those that look generated. This compares what such a mask would
 * otherwise hide:
 *
 * - The steady parts of a varying value or key, which are the same in all runs without faults. If those have "size=3,pw=x7" and
 *   "size=3,pw=k2", then "size=4,pw=m9" is a difference.
 * - Settings that only look generated, such as a time that the workload wrote.
 */
import { textOfBase64 } from '../../../base/bytes.js'
import { maskGenerated } from '../../../faults/verdicts/invariants/kubernetes/generated-values.js'
import { type Fields, isAllocated, isCounter, literalOf, orderKey } from '../fields.js'
import { pairUp } from '../pairing.js'
import type { State } from '../state.js'
import type { Difference } from '../types.js'
import type { MaskEvidence } from './evidence.js'
import { type Excuse, Template, wordsOf } from './template.js'

type Field = Difference['fields'][number]

const fieldOf = (path: string, expected: string | undefined, actual: string | undefined): Field => ({
  path,
  ...(expected && { expected }),
  ...(actual && { actual }),
})
const pathsOf = (all: readonly (ReadonlyMap<string, string> | undefined)[]): string[] => [
  ...new Set(all.flatMap((fields) => [...(fields?.keys() ?? [])])),
]
/** Whether Kubernetes fills this field with the machine's paths, addresses or ids. `id` names the object, such as 'Pod default/web'. */
const isOfMachine = (id: string, path: string): boolean =>
  /^(Node|Pod) /.test(id) ? path.startsWith('status.') : id.startsWith('PersistentVolume ')
const textLengthMax = 256 * 1024

/** Building a template costs more than using it, and a run is compared many times. */
const templates = new WeakMap<Fields, Map<string, Template>>()

/** One object, or one group of objects with generated names, in a run with a fault. */
export interface Subject {
  readonly id: string
  readonly stage: number
  readonly state: State
  readonly found: Fields
  /** Its fields in each run without faults. */
  readonly samples: readonly Fields[]
}

export class PartComparer {
  readonly #evidence: MaskEvidence
  readonly #subject: Subject
  readonly #excuse: Excuse

  constructor(evidence: MaskEvidence, subject: Subject) {
    this.#evidence = evidence
    this.#subject = subject
    this.#excuse = evidence.excuseIn(subject.stage, subject.state)
  }

  /** Returns the fields that are equal after masking, but whose unmasked uid, time or counter is wrong. */
  maskedSettings(): Field[] {
    const { samples, found, stage, state } = this.#subject
    return pathsOf([...samples, found].map(({ literals }) => literals)).flatMap((path) => {
      const values = samples.map((fields) => literalOf(fields, path))
      const actual = literalOf(found, path)
      if (values.includes(actual) || samples.some((fields) => fields.get(path) !== found.get(path))) return []
      const [expected] = values
      if (!isCounter(path) && !isAllocated(path)) return this.steadyParts(path)
      if (values.some((value) => value !== expected)) return []
      const [usual, own] = [expected, actual].map((json) => json && this.#textOf(path, json))
      const isWrong = isCounter(path)
        ? this.#evidence.isWrongCounter(stage, state, usual, own)
        : usual !== undefined && this.#evidence.isWrongSetting(state, usual, own)
      return isWrong ? [fieldOf(path, expected, actual)] : []
    })
  }

  /** Returns the paths of the fields whose uid, time or counter stays masked, and so may have any value. */
  maskedPaths(): string[] {
    const { samples, found } = this.#subject
    return [...(found.literals ?? [])].flatMap(([path, json]) => {
      if (!samples.every((fields) => fields.has(path) || fields.literals?.has(path))) return []
      const isSteady = samples.every((fields) => literalOf(fields, path) === json)
      return isSteady && this.#evidence.isSetting(this.#textOf(path, json), isCounter(path)) ? [] : path
    })
  }

  /**
   * Returns the field as a difference if it differs in a part on which the runs without faults agree, or else nothing. If the field's key
   * is generated, `paths` has its path in each of those runs, and `shownPath` is the path to report.
   */
  steadyParts(path: string, shownPath = path, paths = this.#subject.samples.map(() => path)): Field[] {
    const { samples, found } = this.#subject
    const values = samples.flatMap((fields, i) => literalOf(fields, paths[i] ?? path) ?? [])
    const actual = literalOf(found, path)
    if (actual === undefined || values.length < samples.length || values.includes(actual) || path.endsWith(orderKey)) return []
    if (isOfMachine(this.#subject.id, path)) return []
    const versions = values.map((json) => this.#textOf(path, json))
    const text = this.#textOf(path, actual)
    const isSteady = new Set(values).size === 1
    // Varying values are compared in parts only if they are single strings, and neither huge nor binary.
    if (!isSteady && (!actual.startsWith('"') || versions.some((one) => one.length > textLengthMax || one.includes('\ufffd')))) return []
    const template = this.#templateOf(versions)
    if (template.matches(text, this.#excuse) || (!isSteady && template.matchesReordered(text, this.#excuse))) return []
    return [fieldOf(shownPath, isSteady ? values[0] : JSON.stringify(template.show()), actual)]
  }

  /**
   * Compares the fields whose keys are generated, by pairing them on the steady parts of those keys. Returns the differences, and in
   * `paths` all the fields that it has compared. Returns undefined unless all runs without faults have the same number of such fields.
   */
  generatedKeys(): { readonly paths: ReadonlySet<string>; readonly fields: Field[] } | undefined {
    const { samples, found } = this.#subject
    const countOf = (path: string): number => samples.filter((fields) => fields.has(path)).length
    const looseIn = (fields: Fields): string[] => [...fields.keys()].filter((path) => countOf(path) < samples.length)
    const loose = samples.map(looseIn)
    const first = loose[0] ?? []
    const own = looseIn(found)
    if (!loose.every((paths) => paths.length === first.length && paths.some((path) => countOf(path) === 1))) return undefined
    const featuresOf = (fields: Fields | undefined) => (path: string) =>
      new Map([...wordsOf(path).map((word) => [word, 1] as const), [`=${fields?.get(path)}`, 0.5]])
    const usual = first.map(featuresOf(samples[0]))
    const partners = loose.map((paths, run) =>
      pairUp(usual, paths.map(featuresOf(samples[run])), () => true).map((i) => paths[i ?? 0] ?? ''),
    )
    const keys = first.map((_, i) => partners.map((paths) => paths[i] ?? ''))
    const fits = (i: number, path = ''): boolean => this.#templateOf(keys[i] ?? []).matches(path, this.#excuse)
    const shown = (i: number): string => this.#templateOf(keys[i] ?? []).show('*')
    const matched = pairUp(usual, own.map(featuresOf(found)), (i, j) => fits(i, own[j]))
    const changed = matched.flatMap((j, i) => {
      const path = own[j ?? -1]
      return path === undefined
        ? [fieldOf(shown(i), samples[0]?.get(first[i] ?? ''), undefined)]
        : this.steadyParts(path, shown(i), keys[i])
    })
    const added = own.flatMap((path, j) => {
      const like = keys.findIndex((_, i) => fits(i, path))
      return matched.includes(j) ? [] : [fieldOf(like >= 0 ? shown(like) : this.#withoutGenerated(path, keys), undefined, found.get(path))]
    })
    return { paths: new Set([...loose.flat(), ...own]), fields: [...changed, ...added] }
  }

  /**
   * Replaces the generated words of an unexpected key with `*`, so that the reported path is the same in every run. A word counts as
   * generated if it looks like a uid or a time, or has the length of a word that varies in `keys`.
   */
  #withoutGenerated(path: string, keys: readonly (readonly string[])[]): string {
    const steady = new Set(keys.flatMap((versions) => wordsOf(this.#templateOf(versions).show('*'))))
    const lengths = new Set(keys.flat().flatMap((key) => wordsOf(key).flatMap((word) => (steady.has(word) ? [] : word.length))))
    return maskGenerated(path).replace(/<(uid|time)>|[\p{L}\p{N}]+/gu, (word, masked) =>
      masked || (lengths.has(word.length) && !steady.has(word)) ? '*' : word,
    )
  }

  #textOf(path: string, json: string): string {
    if (!json.startsWith('"')) return json
    const text: string = JSON.parse(json)
    const isEncoded = this.#subject.id.startsWith('Secret ') ? path.startsWith('data.') : path.startsWith('binaryData.')
    return isEncoded && text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text) ? textOfBase64(text) : text
  }

  #templateOf(versions: readonly string[]): Template {
    const [owner = this.#subject.found] = this.#subject.samples
    const known = templates.get(owner) ?? new Map<string, Template>()
    const key = JSON.stringify(versions)
    const template = known.get(key) ?? new Template(versions)
    templates.set(owner, known.set(key, template))
    return template
  }
}
