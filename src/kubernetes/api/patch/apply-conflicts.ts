/** The 409 error of server-side apply when it would change fields that other managers own. It names every field and its manager. */
import { ApiError } from '../meta/status.js'
import { type FieldSet, pathsOf } from './field-set.js'
import { sortFieldSet } from './fields-v1.js'
import type { Managed, ManagerRecord } from './managed-fields.js'
import { printPath } from './path-element.js'

/** A field that another manager owns. */
export interface Conflict {
  readonly manager: ManagerRecord
  readonly path: readonly string[]
}

/** Lists the conflicts, sorted by manager identifier and then by path. */
export function conflictsOf(sets: ReadonlyMap<string, FieldSet>, managed: Managed): Conflict[] {
  return [...sets]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([id, set]) => {
      const manager = managed.get(id)
      return manager === undefined ? [] : [...pathsOf(sortFieldSet(set))].map((path) => ({ manager, path }))
    })
}

/** Formats a manager, such as `"kubectl" with subresource "status" using apps/v1`. Apply managers are printed without a version. */
function printManager({ manager, operation, apiVersion, subresource }: ManagerRecord): string {
  const name = `${JSON.stringify(manager)}${subresource ? ` with subresource ${JSON.stringify(subresource)}` : ''}`
  return operation === 'Update' ? `${name} using ${apiVersion}` : name
}

/** Returns the 409 for one or more conflicts, in the format of NewConflictError. */
export function conflictError(conflicts: readonly Conflict[]): ApiError {
  const causes = conflicts.map(({ manager, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${printManager(manager)}`,
    field: printPath(path),
  }))
  return new ApiError(409, 'Conflict', conflictText(conflicts), { causes })
}

function conflictText(conflicts: readonly Conflict[]): string {
  const [only] = conflicts
  if (only !== undefined && conflicts.length === 1)
    return `Apply failed with 1 conflict: conflict with ${printManager(only.manager)}: ${printPath(only.path)}`
  const lines: string[] = []
  let last: ManagerRecord | undefined
  for (const { manager, path } of conflicts) {
    if (manager !== last) lines.push(`conflicts with ${printManager(manager)}:`)
    lines.push(`- ${printPath(path)}`)
    last = manager
  }
  return `Apply failed with ${conflicts.length} conflicts: ${lines.join('\n')}`
}
