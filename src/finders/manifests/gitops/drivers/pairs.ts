/** Decides which application of the base revision each current application is upgraded from. */
import { identityOf } from '../../objects.js'
import { inNamespace } from '../dependencies.js'
import { fieldsAt, textsAt } from '../fields.js'
import type { Application } from './application.js'

/** All applications of the two revisions, including those that are not checked. */
interface Revisions {
  readonly now: readonly Application[]
  readonly before: readonly Application[]
}

/** Maps each application of `now` to its predecessor in `before`. A new application has no entry. */
export function pairRevisions(now: readonly Application[], before: readonly Application[], all: Revisions): Map<Application, Application> {
  const roots = new Set(all.now.map(({ root }) => root))
  const oldRoots = new Set(all.before.map(({ root }) => root))
  // A root usually corresponds to a cluster. If one root disappears and another appears, its folder has probably been moved.
  const isSameCluster = (one: Application, old: Application): boolean =>
    one.root === old.root || (!oldRoots.has(one.root) && !roots.has(old.root))
  const rules: ((one: Application, old: Application) => boolean)[] = [
    (one, old) => one.root === old.root && one.name === old.name,
    (one, old) => isSameCluster(one, old) && one.name === old.name && nameOfRoot(one) === nameOfRoot(old),
    (one, old) => isSameCluster(one, old) && one.name === old.name,
    (one, old) => isSameCluster(one, old) && leavesObjects(old) && sharesObjects(one, old),
  ]
  const pairs = new Map<Application, Application>()
  const unpaired = new Set(before)
  for (const matches of rules)
    for (const one of now.filter((candidate) => !pairs.has(candidate))) {
      const old = [...unpaired].find((candidate) => matches(one, candidate))
      if (old && unpaired.delete(old)) pairs.set(one, old)
    }
  return pairs
}

/** The last part of the root's path, such as `production`. It tells the roots apart if several were moved together. */
const nameOfRoot = ({ root }: Application): string | undefined => root.split(/[/\\]/).at(-1)

/** Whether the application's objects stay in the cluster when its declaration is deleted. A renamed application then takes them over. */
function leavesObjects({ declaration }: Application): boolean {
  const object = declaration?.object
  if (object?.kind === 'Application')
    return !textsAt(object, 'metadata', 'finalizers').some((name) => name.startsWith('resources-finalizer.argocd.argoproj.io'))
  if (object?.kind !== 'Kustomization') return object === undefined
  const { deletionPolicy = 'MirrorPrune', prune } = fieldsAt(object, 'spec')
  return deletionPolicy === 'Orphan' || (deletionPolicy === 'MirrorPrune' && prune !== true)
}

function sharesObjects(one: Application, old: Application): boolean {
  const identitiesOf = ({ content }: Application): string[] =>
    content?.manifests.map((manifest) => identityOf(inNamespace(manifest, content.namespace).object)) ?? []
  const earlier = new Set(identitiesOf(old))
  return identitiesOf(one).some((identity) => earlier.has(identity))
}
