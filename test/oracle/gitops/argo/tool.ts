/** Argo CD, for the comparison. */
import type { Tool } from '../tool.js'
import { programs, start, sync } from './controllers.js'
import { builders, filesOf, folderOf, newDraft } from './draft.js'
import { objectChanges } from './object-changes.js'
import { sourceChanges } from './source-changes.js'
import { specChanges } from './spec-changes.js'

/** `before` prepares the first commit, and `after` makes the second. `for` lists the builders with which a change makes sense. */
const changes = { ...objectChanges, ...sourceChanges, ...specChanges }

export const argo: Tool = {
  programs,
  start,
  sync,
  changes: Object.keys(changes),
  generate(name, place, random) {
    const change = changes[name]
    const draft = newDraft(random.pick(change.for ?? builders), place, random)
    change.before?.(draft, random)
    const base = filesOf(draft)
    const firstChart = structuredClone(folderOf(draft))
    change.after(draft, random)
    if (draft.builder !== 'chart') return { base, next: filesOf(draft), isUnsupported: change.isUnsupported }
    draft.version = '1.1.0'
    if (draft.source.targetRevision === '1.0.0') draft.source.targetRevision = draft.version
    return { base, next: filesOf(draft), charts: [firstChart, folderOf(draft)], isUnsupported: change.isUnsupported }
  },
}
