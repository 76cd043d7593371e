/** A YAML syntax tree to JSON values, as sigs.k8s.io/yaml converts it: tags, keys, aliases and merge keys. */

import { type Alias, type Document, isAlias, isMap, isScalar, isSeq, type Node, type Scalar, visit, type YAMLMap } from 'yaml'
import { bytesOfBase64 } from '../../../base/bytes.js'
import { put } from '../../../base/records.js'
import { type DuplicateKey, duplicateKeysMax } from './duplicate-keys.js'
import { wholeNumber } from './json-text.js'
import type { Outline } from './outline.js'
import { depthMax, expansionBytesMax, nodeBytes, tooDeep, tooManyAliases } from './yaml-limits.js'
import { isTimestamp, type PlainValue, resolvePlain } from './yaml-plain.js'
import { YamlError, YamlLimitError, type YamlSource } from './yaml-syntax.js'

const standardTag = 'tag:yaml.org,2002:'
const offsetOf = (node: unknown): number => (node as Node | null)?.range?.[0] ?? 0

/** go-yaml's limit on the share of nodes that come from aliases: 99% up to 400,000 nodes, falling to 10% at 4 million. */
const aliasShareMax = (nodes: number): number => 0.99 - 0.89 * Math.min(1, Math.max(0, (nodes - 400_000) / 3_600_000))

interface ReadDocument {
  readonly value: unknown
  /** Describes each key that a mapping has twice, in go-yaml's words. The last one wins. */
  readonly repeated: readonly string[]
  readonly duplicateKeys: readonly DuplicateKey[]
}

/** Converts the documents of one text. */
export class ValueReader {
  readonly #source: YamlSource
  #expansionBytes = 0
  #targets = new Map<Alias, Node>()
  readonly #expanding = new Set<Alias>()
  #repeated: string[] = []
  #duplicateKeys: DuplicateKey[] = []
  /** The path of the value that is being read. */
  #path: (string | number)[] = []
  #nodes = 0
  #aliasedNodes = 0

  constructor(source: YamlSource) {
    this.#source = source
  }

  /** Throws YamlError. */
  read(document: Document.Parsed): ReadDocument {
    this.#targets = aliasTargets(document)
    this.#repeated = []
    this.#duplicateKeys = []
    this.#path = []
    this.#nodes = 1
    this.#aliasedNodes = 0
    return { value: this.#value(document.contents, 0), repeated: this.#repeated, duplicateKeys: this.#duplicateKeys }
  }

  /** For a document that read() accepts under kubectl's rules. A field that comes from an alias is located at its anchor. */
  outline(document: Document.Parsed): Outline {
    this.#targets = aliasTargets(document)
    return { offset: offsetOf(document.contents), children: this.#children(document.contents) }
  }

  #children(given: unknown): Outline['children'] {
    const resolve = (one: unknown): unknown => (isAlias(one) ? this.#targets.get(one) : one)
    const node = resolve(given)
    if (isSeq(node)) return new Map(node.items.map((item, i) => [String(i), { offset: offsetOf(item), children: this.#children(item) }]))
    if (!isMap(node)) return undefined
    return new Map(
      node.items.flatMap(({ key, value }): [string, Outline][] =>
        isMergeKey(key)
          ? (isSeq(value) ? [...value.items].reverse() : [value]).flatMap((merged) => [...(this.#children(merged) ?? [])])
          : [[this.#key(resolve(key), 0), { offset: offsetOf(key), children: this.#children(value) }]],
      ),
    )
  }

  #count(node: unknown, depth: number): void {
    if (depth > depthMax) throw new YamlLimitError(tooDeep)
    this.#nodes++
    if (this.#expanding.size === 0) return
    this.#aliasedNodes++
    this.#expansionBytes += nodeBytes + (isScalar(node) ? (node.source?.length ?? 0) : 0)
    if (this.#expansionBytes > expansionBytesMax || (this.#nodes > 1_000 && this.#aliasedNodes / this.#nodes > aliasShareMax(this.#nodes)))
      throw new YamlLimitError(tooManyAliases)
  }

  /** Calls `read` with the node, or with its target if it is an alias. */
  #follow<T>(node: unknown, depth: number, read: (target: unknown) => T): T {
    this.#count(node, depth)
    if (!isAlias(node)) return read(node)
    if (this.#expanding.has(node)) throw new YamlError(`yaml: anchor '${node.source}' value contains itself`)
    this.#expanding.add(node)
    const value = this.#follow(this.#targets.get(node), depth, read)
    this.#expanding.delete(node)
    return value
  }

  #value(given: unknown, depth: number): unknown {
    return this.#follow(given, depth, (node) => {
      if (isMap(node)) return this.#map(node, depth)
      if (isSeq(node)) return node.items.map((item, i) => this.#member(i, item, depth + 1))
      const value = isScalar(node) ? this.#scalar(node) : null
      if (typeof value !== 'number') return typeof value === 'bigint' ? wholeNumber(value) : value
      if (!Number.isFinite(value))
        throw this.#source.error(offsetOf(node), `unsupported value: JSON has no ${value}; quote it if it is text`)
      return value + 0
    })
  }

  #member(key: string | number, node: unknown, depth: number): unknown {
    this.#path.push(key)
    const value = this.#value(node, depth)
    this.#path.pop()
    return value
  }

  #map(node: YAMLMap, depth: number): Record<string, unknown> {
    const object: Record<string, unknown> = {}
    const seen = new Set<string>()
    for (const { key, value } of node.items) {
      if (isMergeKey(key)) {
        const overrides = this.#source.rules === 'kubectl'
        for (const [name, member] of this.#merged(value, depth)) if (overrides || !Object.hasOwn(object, name)) put(object, name, member)
        continue
      }
      const name = this.#follow(key, depth, (target) => this.#key(target, offsetOf(key)))
      const isDuplicate = seen.has(name) && this.#expanding.size === 0
      if (isDuplicate) this.#repeated.push(`line ${this.#source.lineOf(offsetOf(key))}: key "${name}" already set in map`)
      seen.add(name)
      const member = this.#member(name, value, depth + 1)
      if (isDuplicate && this.#duplicateKeys.length < duplicateKeysMax)
        this.#duplicateKeys.push({ path: [...this.#path, name], earlier: object[name], later: member })
      put(object, name, member)
    }
    return object
  }

  /** The entries that a merge key adds. In a list of mappings, the first one wins. */
  #merged(value: unknown, depth: number): Map<string, unknown> {
    const entries = new Map<string, unknown>()
    const list = this.#source.rules !== 'kubectl' && isAlias(value) ? this.#targets.get(value) : value
    for (const item of isSeq(list) ? list.items : [value])
      if (!isMap(isAlias(item) ? this.#targets.get(item) : item))
        throw this.#source.error(offsetOf(value), 'map merge requires map or sequence of maps as the value')
    for (const map of [this.#value(value, depth + 1)].flat())
      for (const [name, member] of Object.entries(map as object)) if (!entries.has(name)) entries.set(name, member)
    return entries
  }

  #key(node: unknown, offset: number): string {
    if (isMap(node) || isSeq(node))
      throw this.#source.error(offset, 'invalid map key: a list or mapping; quote text that begins with { or [')
    const key = isScalar(node) ? this.#scalar(node) : null
    if (this.#source.rules === 'kubectl' && (key === null || (typeof key === 'bigint' && key >= 2n ** 63n)))
      throw this.#source.error(offset, `unsupported map key ${key}; quote it`)
    return typeof key === 'number' ? floatKey(key) : String(key)
  }

  #scalar(node: Scalar): PlainValue {
    const text = this.#text(node)
    if (this.#source.rules === 'text' && resolvePlain(text) !== null) return text
    if (node.tag === undefined) return node.type === 'PLAIN' ? resolvePlain(text) : text
    const tag = node.tag.startsWith(standardTag) ? node.tag.slice(standardTag.length) : ''
    if (tag === 'binary') return this.#binary(text, node)
    if (!['null', 'bool', 'int', 'float', 'timestamp'].includes(tag)) return text
    const value = resolvePlain(text)
    const found = typeOf(value)
    if (tag === 'float' && typeof value === 'bigint' && value < 2n ** 63n) return Number(value)
    if (tag === found || this.#source.rules !== 'kubectl') return tag === found ? value : text
    throw this.#source.error(offsetOf(node), `cannot decode !!${found} \`${text}\` as a !!${tag}`)
  }

  /** A block scalar has no final line break if the text ends without one. */
  #text({ source = '', type, range }: Scalar): string {
    const { text } = this.#source
    return type?.startsWith('BLOCK') && range?.[1] === text.length && !/\n *$/.test(text) ? source.replace(/\n$/, '') : source
  }

  #binary(text: string, node: Scalar): string {
    const base64 = text.replace(/[\r\n]/g, '')
    if (base64.length % 4 !== 0 || !/^[A-Za-z\d+/]*={0,2}$/.test(base64))
      throw this.#source.error(offsetOf(node), '!!binary value contains invalid base64 data')
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytesOfBase64(base64))
  }
}

/** An alias refers to the last anchor of that name before it. */
function aliasTargets(document: Document.Parsed): Map<Alias, Node> {
  const anchors = new Map<string, Node>()
  const targets = new Map<Alias, Node>()
  visit(document, {
    Alias(_, alias) {
      const target = anchors.get(alias.source)
      if (!target) throw new YamlError(`yaml: unknown anchor '${alias.source}' referenced`)
      targets.set(alias, target)
    },
    Value(_, node) {
      if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  return targets
}

function isMergeKey(key: unknown): boolean {
  return isScalar(key) && key.source === '<<' && (key.tag ? key.tag === '!' || key.tag === `${standardTag}merge` : key.type === 'PLAIN')
}

function typeOf(value: PlainValue): string {
  if (typeof value === 'string') return isTimestamp(value) ? 'timestamp' : 'str'
  if (typeof value === 'number') return 'float'
  if (typeof value === 'bigint') return 'int'
  return value === null ? 'null' : 'bool'
}

/** A float used as a key is printed as Go prints a float32: `1.10` becomes "1.1", and `1e6` becomes "1e+06". */
function floatKey(value: number): string {
  const single = Math.fround(value)
  if (!Number.isFinite(single)) return Number.isNaN(single) ? '.nan' : `${single < 0 ? '-' : ''}.inf`
  if (single === 0) return Object.is(single, -0) ? '-0' : '0'
  let digits = 1
  while (Math.fround(Number(single.toPrecision(digits))) !== single) digits++
  const shortest = Number(single.toPrecision(digits))
  return Math.abs(shortest) >= 1e-4 && Math.abs(shortest) < 1e6
    ? String(shortest)
    : shortest.toExponential().replace(/(?<=e[+-])\d$/, '0$&')
}
