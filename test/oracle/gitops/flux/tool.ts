/** Flux as a tool of the comparison. */
import type { Tool } from '../tool.js'
import { programs, start, sync } from './controllers.js'
import { Draft } from './draft.js'
import { kustomizationChanges } from './kustomization-changes.js'

const changes = { ...kustomizationChanges }

export const flux: Tool = {
  programs,
  changes: Object.keys(changes),
  start,
  sync,
  generate(name, place, random) {
    const { prepare, change, isUnsupported, hasRelease } = changes[name]
    const draft = new Draft(place, random, hasRelease)
    const prepared = prepare?.(draft)
    const base = draft.files()
    change(draft, prepared)
    return { base, next: draft.files(), charts: draft.published, isUnsupported }
  },
}
