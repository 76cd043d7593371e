/** What the workload's changes wrote, and how they relate to each other. */
import { type FieldReader, literalOf } from '../fields.js'
import type { StoredEvent } from '../observer.js'
import { eventsOf, type Recording } from '../recording.js'

/** The workload's own write to each object of a change. */
export function targetsOf(run: Recording, change: number, read: FieldReader): StoredEvent[] {
  const events = eventsOf(run, change).filter(({ object }) => read(object))
  return (run.changes[change - 1]?.names ?? []).flatMap((name) => events.find(({ object }) => !name || object.metadata.name === name) ?? [])
}

export const isDeletion = ({ type, object }: StoredEvent): boolean => type === 'DELETED' || Boolean(object.metadata.deletionTimestamp)

/** The first later change that writes an object of this one, in a way that `matches`. */
export function nextChangeOf(
  run: Recording,
  change: number,
  read: FieldReader,
  matches: (later: StoredEvent, earlier: StoredEvent) => boolean = () => true,
): number | undefined {
  const targets = targetsOf(run, change, read)
  for (let next = change + 1; next <= run.changes.length; next++)
    if (targetsOf(run, next, read).some((later) => targets.some((earlier) => earlier.key === later.key && matches(later, earlier))))
      return next
  return undefined
}

/** The compared fields that an update changed. */
export function editedPaths({ object, previous }: StoredEvent, read: FieldReader): string[] {
  const before = previous && read(previous)
  const after = read(object)
  if (!before || !after) return []
  // An edit also outdates the observedGeneration in the status.
  return [...before.keys(), ...after.keys()].filter((path) => !path.startsWith('status.') && before.get(path) !== after.get(path))
}

/** Like editedPaths(), for a write of the workload. A uid, time or counter that it changes is a setting, and so counts too. */
export function editedSettings(event: StoredEvent, read: FieldReader): string[] {
  const before = event.previous && read(event.previous)
  const after = read(event.object)
  const literals = before && after ? [before, after].flatMap((fields) => [...(fields.literals?.keys() ?? [])]) : []
  const isEdited = (path: string): boolean => !path.startsWith('status.') && literalOf(before, path) !== literalOf(after, path)
  return [...editedPaths(event, read), ...literals.filter(isEdited)]
}
