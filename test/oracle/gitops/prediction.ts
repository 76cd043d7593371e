/** What `troupe check --base` says about the second commit of a case. */
import { checkManifests } from '../../../src/library/sim.js'
import { git } from '../../finders/manifests/gitops-samples.js'
import type { Hosting } from './hosting.js'
import { isCompared } from './objects.js'
import type { Case } from './tool.js'

export interface Prediction {
  readonly outcome: 'passed' | 'failed' | 'inconclusive'
  readonly detail: string
  /** The objects that exist after the sync. Only a pass has them. */
  readonly objects: readonly string[]
}

/** The installation and the upgrade from the base run whichever steps are selected. */
const options = { steps: ['validate'], seeds: 1, shrink: false }

export async function predict(subject: Case, hosting: Hosting): Promise<Prediction> {
  const tree = hosting.treeOf(subject)
  hosting.publish(subject)
  const base = hosting.commit(subject, subject.base)
  hosting.commit(subject, subject.next)
  const { outcome, findings, notChecked, applications = [] } = await checkManifests(tree, { ...options, base })
  const detail = findings.find(({ isInBase }) => !isInBase)?.message ?? notChecked[0] ?? ''
  if (outcome !== 'passed') return { outcome, detail, objects: [] }
  const unchanged = applications.filter(({ status }) => status === 'unchanged').map(({ name }) => name)
  const all = [...applications, ...(await checkedAt(base, tree, unchanged))]
  const objects = all.flatMap((one) => (one as { objects?: string[] }).objects ?? []).filter(isCompared)
  return { outcome, detail: '', objects: [...new Set(objects)].sort() }
}

/** Checks some applications at a commit, because a check with a base does not list the objects of unchanged ones. */
async function checkedAt(commit: string, tree: string, applications: string[]) {
  if (applications.length === 0) return []
  git(tree, 'checkout', '--quiet', commit)
  return (await checkManifests(tree, { ...options, applications })).applications
}
