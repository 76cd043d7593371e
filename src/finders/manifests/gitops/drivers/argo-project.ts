/** Checks an Argo CD Application against its AppProject. */
import picomatch from 'picomatch'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { groupOf, valueAt } from '../../objects.js'
import { scopesOf } from '../../own-objects.js'
import type { Manifest } from '../../types.js'
import { type Fields, listAt, SyncFailure, textAt, textsAt } from '../fields.js'

/** `*` matches a slash too, unless `hasFolders` is set. */
function matches(pattern: string | undefined, text: string, hasFolders = false): boolean {
  if (pattern?.startsWith('!')) return !matches(pattern.slice(1), text, hasFolders)
  const asPath = (one: string): string => one.replaceAll('/', hasFolders ? '/_' : '_')
  return (
    pattern === '*' || (pattern ? picomatch.isMatch(asPath(text), asPath(pattern).replaceAll('_**', '**'), { dot: true }) : text === '')
  )
}

const asGitUrl = (url: string): string =>
  url
    .trim()
    .toLowerCase()
    .replace(/\.git$/, '')
    .replace(/^(!?)ssh:\/\//, '$1')
    .replace(/^(!?[\w.-]+@[\w.-]+):/, '$1/')

/** Its name is unknown if the Application gives an address that no Secret of the repository has, and the other way round. */
export interface Destination {
  readonly server: string | undefined
  readonly name: string | undefined
}

function permitsNamespace(project: KubeObject, cluster: Destination, namespace: string): boolean {
  const rules = listAt(project, 'spec', 'destinations').filter((rule) =>
    (['server', 'name'] as const).some((field) => textAt(rule, field) && (!cluster[field] || matches(textAt(rule, field), cluster[field]))),
  )
  const patterns = rules.map((rule) => textAt(rule, 'namespace'))
  return permits(patterns, (pattern) => matches(pattern, namespace))
}

/** Some pattern must match, and each one with a `!` must. */
const permits = (patterns: readonly (string | undefined)[], test: (pattern: string | undefined) => boolean): boolean =>
  patterns.some(test) && patterns.filter((pattern) => pattern?.startsWith('!')).every(test)

export function checkSpecInProject(project: KubeObject, sources: readonly Fields[], cluster: Destination, namespace: string): void {
  const repositories = textsAt(project, 'spec', 'sourceRepos').map(asGitUrl)
  for (const url of sources.map((source) => textAt(source, 'repoURL') ?? ''))
    if (!permits(repositories, (pattern) => matches(pattern, asGitUrl(url), true)))
      throw new SyncFailure(`the sourceRepos of ${describeObject(project)} do not permit ${url}`, { field: ['spec', 'project'] })
  if (!permitsNamespace(project, cluster, namespace))
    throw new SyncFailure(`${describeObject(project)} does not permit its destination`, { field: ['spec', 'destination'] })
}

/** The manifests have their namespaces filled in. A custom resource is skipped if its scope is unknown. */
export function checkObjectsInProject(project: KubeObject, manifests: readonly Manifest[], cluster: Destination): void {
  const scopeOf = scopesOf(manifests.map(({ object }) => object))
  for (const { object, locate } of manifests) {
    const scope = scopeOf(object)
    if (!scope) continue
    const { name, namespace = '' } = object.metadata
    const isIn = (list: string): boolean =>
      listAt(project, 'spec', list).some(
        (rule) =>
          matches(textAt(rule, 'group'), groupOf(object)) &&
          matches(textAt(rule, 'kind'), object.kind) &&
          matches(textAt(rule, 'name') ?? '*', name),
      )
    const permitsAll = scope === 'namespace' && !valueAt(project, 'spec', 'namespaceResourceWhitelist')
    if (!(permitsAll || isIn(`${scope}ResourceWhitelist`)) || isIn(`${scope}ResourceBlacklist`))
      throw new SyncFailure(`${describeObject(project)} does not permit ${object.kind} ${name}`, locate(['kind']))
    if (scope === 'namespace' && !permitsNamespace(project, cluster, namespace))
      throw new SyncFailure(
        `${describeObject(project)} does not permit the namespace of ${describeObject(object)}`,
        locate(['metadata', 'namespace']),
      )
  }
}
