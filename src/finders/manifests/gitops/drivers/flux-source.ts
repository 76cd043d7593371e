/** Finds the files behind the `sourceRef` of a Flux object. */
import { posix } from 'node:path'
import { isMisspelling } from '../../../../base/nearest.js'
import { formatPath } from '../../../../base/schema.js'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import { parse } from '../../../../kubernetes/api/cel/parser.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { valueAt } from '../../objects.js'
import type { FieldPath } from '../../types.js'
import { cannotFollow, listAt, SyncFailure, textAt } from '../fields.js'
import { hasOldVersion, violationsOf } from '../flux-schema.js'
import { type Application, addFailure, type Follower, folderIn, requireSupport } from './application.js'
import { isRange } from './downloads.js'
import { artifactOf } from './flux-artifact.js'
import type { Repository } from './repository.js'

export interface SourceFolder {
  readonly repository: Repository
  readonly folder: string
}

export function referenceOf(reference: unknown, referrer: KubeObject): readonly [kind: string, namespace: string, name: string] {
  const namespace = textAt(reference, 'namespace') ?? referrer.metadata.namespace ?? 'flux-system'
  return [textAt(reference, 'kind') ?? '', namespace, textAt(reference, 'name') ?? '']
}

export const defaultedFields = ['interval', 'prune']

const lacksDefault = (object: KubeObject, field: FieldPath): boolean =>
  field.length === 2 && defaultedFields.includes(String(field[1])) && valueAt(object, ...field) === undefined

/** Records what is unsupported or invalid in the application's declaration, or in one of its sources. Returns the object. */
export function requireValid(object: KubeObject, application: Application): KubeObject {
  requireSupport(object, application)
  if (hasOldVersion(object)) application.unsupported.set(`the older API ${object.apiVersion}`, object)
  // Whatever applies a root may add these fields with a patch, as many repositories do for all their applications.
  const isInRoot = !application.parent?.declaration
  const violations = violationsOf(object)
  const patched = violations.filter(({ field }) => isInRoot && lacksDefault(object, field))
  if (patched.length > 0)
    application.assumed.assume('unknown-value', 'A patch from outside gives these their required interval or prune', describeObject(object))
  const violation = violations.find((one) => !patched.includes(one))
  const place = violation && object.kind === application.declaration?.object.kind ? { field: violation.field } : undefined
  if (violation) addFailure(application, new SyncFailure(`the API server refuses ${describeObject(object)}: ${violation.message}`, place))
  for (const [i, expressions] of listAt(object, 'spec', 'healthCheckExprs').entries())
    for (const state of ['current', 'inProgress', 'failed']) {
      const field = ['spec', 'healthCheckExprs', i, state]
      const [issue] = parse(textAt(expressions, state) ?? 'true').issues
      if (issue) addFailure(application, new SyncFailure(`${formatPath(field)} is not valid CEL: ${issue.message}`, { field }))
    }
  return object
}

/** Throws 'InvalidManifest'. `field` is where the application's declaration has `path`. */
export async function sourceFolder(
  reference: unknown,
  referrer: KubeObject,
  path: string,
  follower: Follower,
  field?: FieldPath,
): Promise<SourceFolder> {
  const [kind, namespace, name] = referenceOf(reference, referrer)
  if (!name) throw cannotFollow('it names no source')
  if (kind === 'ExternalArtifact') return generatedFolder(name, path, follower)
  // The source may be missing, as when `flux bootstrap` created it only in the cluster.
  const source = follower.find(kind, namespace, name)
  if (source) requireValid(source, follower.application)
  const isGit = kind === 'GitRepository'
  if (isGit && !source && name !== 'flux-system') assumeOwn(namespace, name, follower)
  // `flux bootstrap` gives this name to the repository that it writes to.
  const url = isGit && name !== 'flux-system' ? textAt(source, 'spec', 'url') : undefined
  const files = await follower.repositoryAt(url, isGit ? revisionOf(source) : undefined, path)
  if (!isGit) {
    // Other sources are not downloaded. A repository often publishes itself as an artifact, so look for the path in the checked files.
    if (!/\w/.test(path) || !files.hasFolder(`${files.root}/${path}`))
      throw cannotFollow(`its source is the ${kind} ${namespace}/${name}, which a check does not download`)
    follower.application.assumed.assume('own-source', 'These sources have the checked files', `${kind} ${namespace}/${name}`)
  }
  const repository = await artifactOf(files, source, follower)
  return { repository, folder: folderIn(repository, path, follower, field) }
}

function revisionOf(source: KubeObject | undefined): string {
  const [commit, name, semver, tag, branch] = ['commit', 'name', 'semver', 'tag', 'branch'].map((key) => textAt(source, 'spec', 'ref', key))
  const range = semver && !isRange(semver) ? `=${semver}` : semver
  return commit ?? name ?? range ?? tag ?? branch ?? 'master'
}

/**
 * Assumes that a missing GitRepository is the checked repository, because it is usually created together with the cluster. Throws if the
 * name is that of a GitRepository in another namespace, or looks like a misspelling of one.
 */
function assumeOwn(namespace: string, name: string, { application, list }: Follower): void {
  const known = [...list('GitRepository').map(({ metadata }) => metadata), { namespace: 'flux-system', name: 'flux-system' }]
  const meant = known.find((one) => isMisspelling(name, one.name))
  if (meant)
    throw new SyncFailure(`the repository has no GitRepository ${namespace}/${name}. Did you mean ${meant.namespace}/${meant.name}?`)
  application.assumed.assume('own-source', 'These sources have the checked files', `GitRepository ${namespace}/${name}`)
}

/** An ArtifactGenerator copies folders of other sources into an artifact. This finds the folder from which `path` was copied. */
function generatedFolder(name: string, path: string, follower: Follower): Promise<SourceFolder> {
  for (const generator of follower.list('ArtifactGenerator')) {
    const copies = listAt(generator, 'spec', 'artifacts').flatMap((one) => (textAt(one, 'name') === name ? listAt(one, 'copy') : []))
    if (copies.length > 0) requireValid(generator, follower.application)
    for (const copy of copies.toReversed()) {
      const [, alias, from] = /^@([^/]+)\/([^*]*?)\/?\*\*$/.exec(textAt(copy, 'from') ?? '') ?? []
      const source = listAt(generator, 'spec', 'sources').find((one) => textAt(one, 'alias') === alias)
      if (from === undefined || !source || textAt(source, 'kind') === 'ExternalArtifact')
        throw cannotFollow(`${describeObject(generator)} copies more than whole folders into its source`)
      const rest = posix.relative(`/${textAt(copy, 'to')?.replace('@artifact', '')}`, `/${path}`)
      if (!rest.startsWith('..')) return sourceFolder(source, generator, posix.join(from, rest), follower)
    }
  }
  throw cannotFollow(`no ArtifactGenerator of the repository puts "${path}" into its source, the ExternalArtifact ${name}`)
}
