/** The names of a cluster's types and objects. They are not secret, even where a Secret holds a part of one, as in "type: postgres". */
import type { KubeObject } from '../api/meta/object.js'

const contextLength = 300
const fieldPath = /(?<![\w./-])(spec|status|metadata|data)\.[\w./[\]-]*$/

export class PublicNames {
  /** What comes before an object's name: kinds, resources, groups and namespaces. */
  readonly #scopes = new Set<string>()
  readonly #objects = new Set<string>()

  learn({ apiVersion, kind, metadata: { name, namespace, generateName }, spec }: KubeObject): void {
    if (kind === 'Event') return
    const singular = kind.toLowerCase()
    const plural = `${singular.replace(/s$/, 'se').replace(/y$/, 'ie')}s`
    const [group] = apiVersion.split('/')
    const defined = kind === 'CustomResourceDefinition' ? [name, Object(spec).group, Object(spec).names?.plural] : []
    for (const scope of [kind, singular, plural, group, `${plural}.${group}`, `${singular}.${group}`, namespace, ...defined])
      if (scope) this.#scopes.add(scope)
    for (const one of [name, generateName]) if (one) this.#objects.add(one)
  }

  has(word: string): boolean {
    return this.#scopes.has(word) || this.#objects.has(word)
  }

  /** Whether this range of the text is in a field path, in a longer name, or in a reference such as 'pod/NAME'. */
  covers(text: string, start: number, end: number): boolean {
    const [before, after] = [text.slice(Math.max(0, start - contextLength), start), text.slice(end, end + contextLength)]
    const part = text.slice(start, end)
    if (fieldPath.test(before)) return true
    const [head, tail] = [/[\w.-]*$/.exec(before)?.[0] ?? '', /^[\w.-]*[\w-]/.exec(after)?.[0] ?? '']
    if (head || tail) return this.#isInLongerName(head, part, tail)
    const scope = /([\w.-]+)\/$/.exec(before) ?? /\b(?!Secret )([A-Z]\w+) $/.exec(before)
    const name = /^\/([\w.-]*[\w-])/.exec(after)
    return this.#isReference(scope?.[1], part) || this.#isReference(part, name?.[1])
  }

  /** The name can be a part of the word, as in a finalizer, a host name or a file name. */
  #isInLongerName(head: string, part: string, tail: string): boolean {
    const heads = [...head.matchAll(/^|(?<=[._-])/g)].map(({ index }) => head.slice(index))
    const tails = [...tail.matchAll(/[._-]|$/g)].map(({ index }) => tail.slice(0, index))
    return heads.some((left) => tails.some((right) => left + right !== '' && this.has(left + part + right)))
  }

  #isReference(scope = '', name = ''): boolean {
    return this.#scopes.has(scope) && this.#objects.has(name)
  }
}
