/** Flux as a tool of the comparison. */
import type { Commits, Tool } from '../tool.js'
import { programs, start, sync } from './controllers.js'
import { type Change, Draft } from './draft.js'
import { kustomizationChanges } from './kustomization-changes.js'
import { releaseChanges } from './release-changes.js'
import { ReleaseDraft } from './release-draft.js'
import { sourceChanges } from './source-changes.js'
import { variableChanges } from './variable-changes.js'

const plainChanges = { ...kustomizationChanges, ...variableChanges, ...sourceChanges }

function commitsOf<D extends Draft>(draft: D, { prepare, change, isUnsupported }: Change<D>): Commits {
  const prepared = prepare?.(draft)
  const base = draft.files()
  change(draft, prepared)
  return { base, next: draft.files(), isUnsupported }
}

export const flux: Tool = {
  programs,
  changes: [...Object.keys(plainChanges), ...Object.keys(releaseChanges)],
  start,
  sync,
  generate(name, place, random) {
    if (name in plainChanges) return commitsOf(new Draft(place, random), plainChanges[name])
    const draft = new ReleaseDraft(place, random)
    return { ...commitsOf(draft, releaseChanges[name]), charts: draft.published }
  },
}
