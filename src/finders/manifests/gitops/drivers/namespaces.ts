/**
 * Finds the namespaces that an application uses and that nothing creates. A cluster can have namespaces that its repository lacks, so that
 * takes evidence: the change is the first to use the namespace, or it removes its Namespace, or the name is a misspelling of a known one.
 */
import { isMisspelling } from '../../../../base/nearest.js'
import { builtInNamespaces, isKind } from '../../objects.js'
import type { Application } from './application.js'
import type { Discovery } from './discovery.js'
import type { Unit } from './unit.js'

interface Namespaces {
  /** By Namespace objects. */
  readonly declared: readonly string[]
  /** By Flux or Argo CD, and those in which they run. */
  readonly created: readonly string[]
  readonly used: readonly string[]
}

function namespacesOf(applications: readonly Application[], discovery: Discovery): Namespaces {
  const objects = applications.flatMap((one) => discovery.manifestsOf(one).map(({ object }) => object))
  const contents = applications.flatMap(({ content }) => content ?? [])
  const ofRoots = applications.filter(({ parent }) => !parent?.declaration).map(({ declaration }) => declaration?.object)
  return {
    declared: objects.filter((one) => isKind(one, 'Namespace')).map(({ metadata }) => metadata.name),
    created: [
      ...contents.flatMap((one) => (one.createsNamespace ? one.namespace : [])),
      ...ofRoots.flatMap((one) => one?.metadata.namespace ?? []),
    ],
    used: [...objects.flatMap(({ metadata }) => metadata.namespace ?? []), ...contents.map(({ namespace }) => namespace)],
  }
}

/** One revision of the repository, with the application's unit if it has one there. */
export interface NamespaceSource {
  readonly discovery: Discovery
  readonly unit: Unit | undefined
}

/** Returns a clause for each, which follows the namespace's name in a message. */
export function absentNamespaces(application: Application, now: NamespaceSource, base: NamespaceSource | undefined): Map<string, string> {
  const { discovery, unit } = now
  const neighbours = discovery.neighboursOf(application)
  const { declared, created } = namespacesOf([application, ...neighbours], discovery)
  const known = [...builtInNamespaces, ...declared, ...created]
  const old =
    base &&
    namespacesOf(
      base.discovery.applications.filter(({ root }) => root === application.root),
      base.discovery,
    )
  const wasUsed = (name: string): boolean =>
    Boolean(old?.used.includes(name) || base?.unit?.objects.some(({ metadata }) => metadata.namespace === name))
  // Another application's Namespace may be in files that were not built.
  const isElsewhere = (name: string): boolean =>
    discovery.written.list('Namespace', name, application.folders).some(({ metadata }) => metadata.name === name) ||
    neighbours.some(({ content, declaration }) => !content && declaration?.object.metadata.namespace === name)
  const clauseOf = (name: string): string | undefined => {
    if (known.includes(name) || isElsewhere(name) || (wasUsed(name) && !old?.declared.includes(name))) return undefined
    const meant = known.find((one) => isMisspelling(name, one))
    if (meant) return `which looks like a misspelling of ${meant}`
    return old?.used.length ? 'which nothing in the repository creates' : undefined
  }
  const used = new Set(unit?.objects.flatMap(({ metadata }) => metadata.namespace ?? []))
  return new Map([...used].flatMap((name) => [clauseOf(name) ?? []].flat().map((clause) => [name, clause] as const)))
}
