/** The names and labels of a cluster's types and objects. They are not secret, even where a Secret holds a part of one, as in "type: postgres". */
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

const contextLength = 300
const namesMax = 200_000
const fieldPath = /(?<![\w./-])(spec|status|metadata|data)\.[\w./[\]-]*$/

export class PublicNames {
  /** What comes before an object's name: kinds, resources, groups and namespaces. */
  readonly #scopes = new Set<string>()
  readonly #objects = new Set<string>()
  /** KEY=VALUE. */
  readonly #labels = new Set<string>()

  learn({ apiVersion = '', kind, metadata, spec }: KubeObject): void {
    if (typeof kind !== 'string' || kind === 'Event') return
    const { name, namespace, generateName } = metadata ?? {}
    const singular = kind.toLowerCase()
    const plural = `${singular.replace(/s$/, 'se').replace(/y$/, 'ie')}s`
    const [group] = String(apiVersion).split('/')
    const defined = kind === 'CustomResourceDefinition' ? [name, Object(spec).group, Object(spec).names?.plural] : []
    const scopes = [kind, singular, plural, group, `${plural}.${group}`, `${singular}.${group}`, namespace, ...defined]
    this.#add(scopes, [name, generateName])
    const { selector, template } = Object(spec)
    for (const labels of [metadata?.labels, template?.metadata?.labels, selector?.matchLabels ?? selector])
      for (const [key, value] of Object.entries(isRecord(labels) ? labels : {})) this.#labels.add(`${key}=${value}`)
    // A log is labelled POD/CONTAINER.
    const containers = kind === 'Pod' ? [Object(spec).initContainers, Object(spec).containers].flat() : []
    for (const container of containers) if (container) this.#add([name], [container.name])
  }

  /** Takes a path that ends with an object's name, such as 'deployments/default/web' or 'deploy/web'. */
  learnPath(path: string): void {
    const segments = path.split('/')
    const name = segments.pop()
    this.#add([...segments, ...segments.map((one) => one.replace(/s$/, ''))], [name])
  }

  #add(scopes: readonly (string | undefined)[], objects: readonly (string | undefined)[]): void {
    // This bounds the memory. Forgetting names is safe: at worst, a public name is masked unnecessarily.
    const all = [this.#scopes, this.#objects, this.#labels]
    if (all.reduce((sum, { size }) => sum + size, 0) > namesMax) for (const names of all) names.clear()
    for (const scope of scopes) if (scope) this.#scopes.add(scope)
    for (const name of objects) if (name && /^[\w.:-]+$/.test(name)) this.#objects.add(name)
  }

  has(word: string): boolean {
    return this.#scopes.has(word) || this.#objects.has(word)
  }

  /** Whether this range of the text is in a field path, in a longer name, in a known label, or in a reference such as 'pod/NAME'. */
  covers(text: string, start: number, end: number): boolean {
    const before = text.slice(Math.max(0, start - contextLength), start)
    const after = text.slice(end, end + contextLength)
    const part = text.slice(start, end)
    if (fieldPath.test(before)) return true
    const head = /[\w.-]*$/.exec(before)?.[0] ?? ''
    const tail = /^[\w.-]*[\w-]/.exec(after)?.[0] ?? ''
    const labelKey = /([\w./-]+)"?(?:=|: ?)"?$/.exec(before.slice(0, before.length - head.length))?.[1]
    if (labelKey && this.#labels.has(`${labelKey}=${head}${part}${tail}`)) return true
    if (head || tail) return this.#isInLongerName(head, part, tail)
    const scope = /([\w.-]+)\/$/.exec(before) ?? /\b(?!Secret )([A-Z]\w+) $/.exec(before)
    // The API server writes 'deployments.apps "NAME"', and 'Deployment.apps "NAME"'.
    const resource = /\b([a-z]+s|[A-Z]\w+)(?:\.[\w.-]+)? "$/.exec(before)?.[1]?.toLowerCase()
    if (after.startsWith('"') && [resource, resource?.replace(/s$/, '')].some((one) => this.#isReference(one, part))) return true
    const name = /^\/([\w.-]*[\w-])/.exec(after)
    return this.#isReference(scope?.[1], part) || this.#isReference(scope?.[1]?.toLowerCase(), part) || this.#isReference(part, name?.[1])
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
