/** Finds the files behind the `sourceRef` of a Flux object. */
import { posix } from 'node:path'
import { isMisspelling } from '../../../../base/nearest.js'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { cannotFollow, listAt, textAt } from '../fields.js'
import { type Follower, folderIn } from './application.js'
import type { Repository } from './repository.js'

export interface SourceFolder {
  readonly repository: Repository
  readonly folder: string
  /** The source object, if the repository has it. It may be missing, as when `flux bootstrap` created it only in the cluster. */
  readonly source: KubeObject | undefined
}

export function referenceOf(reference: unknown, referrer: KubeObject): readonly [kind: string, namespace: string, name: string] {
  const namespace = textAt(reference, 'namespace') ?? referrer.metadata.namespace ?? 'flux-system'
  return [textAt(reference, 'kind') ?? '', namespace, textAt(reference, 'name') ?? '']
}

/** Throws 'InvalidManifest'. */
export async function sourceFolder(reference: unknown, referrer: KubeObject, path: string, follower: Follower): Promise<SourceFolder> {
  const [kind, namespace, name] = referenceOf(reference, referrer)
  if (kind === 'ExternalArtifact') return generatedFolder(name, path, follower)
  const source = follower.find(kind, namespace, name)
  if (kind === 'GitRepository') {
    const revision = ['commit', 'name', 'tag', 'branch'].map((field) => textAt(source, 'spec', 'ref', field)).find(Boolean)
    // `flux bootstrap` gives this name to the repository that it writes to.
    const url = name === 'flux-system' ? undefined : textAt(source, 'spec', 'url')
    if (!source && name !== 'flux-system') assumeOwn(namespace, name, follower)
    const repository = await follower.repositoryAt(url, revision ?? textAt(source, 'spec', 'ref', 'semver'), path)
    return { repository, folder: folderIn(repository, path, follower), source }
  }
  // Other sources are not downloaded. A repository often publishes itself as an artifact, so look for the path in the checked files.
  const repository = await follower.repositoryAt(undefined, undefined, path)
  if (!/\w/.test(path) || !repository.hasFolder(`${repository.root}/${path}`))
    throw cannotFollow(`its source is the ${kind} ${namespace}/${name}, which a check does not download`)
  follower.application.assumed.assume('own-source', 'These sources have the checked files', `${kind} ${namespace}/${name}`)
  return { repository, folder: folderIn(repository, path, follower), source }
}

/**
 * Assumes that a missing GitRepository is the checked repository, because it is usually created together with the cluster. Throws if the
 * name looks like a misspelling of a known GitRepository.
 */
function assumeOwn(namespace: string, name: string, { application, list }: Follower): void {
  const known = ['flux-system', ...list('GitRepository').map(({ metadata }) => metadata.name)]
  const meant = known.find((one) => one !== name && isMisspelling(name, one))
  if (meant) throw cannotFollow(`the repository has no GitRepository ${namespace}/${name}. Did you mean ${meant}?`)
  application.assumed.assume('own-source', 'These sources have the checked files', `GitRepository ${namespace}/${name}`)
}

/** An ArtifactGenerator copies folders of other sources into an artifact. This finds the folder from which `path` was copied. */
function generatedFolder(name: string, path: string, follower: Follower): Promise<SourceFolder> {
  for (const generator of follower.list('ArtifactGenerator')) {
    const copies = listAt(generator, 'spec', 'artifacts').flatMap((one) => (textAt(one, 'name') === name ? listAt(one, 'copy') : []))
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
