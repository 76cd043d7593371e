/**
 * Classifies a replica's disk before the log is opened, and quarantines an unusable log. Quarantined files are renamed instead of deleted,
 * so that `troupe store verify` and `dump` can inspect them until the next quarantine.
 */
import type { Disk } from '../disk.js'
import { snapshotIndex } from '../snapshot-file.js'
import { segmentSequence } from '../wal-record.js'

const suffix = '.aside'

/** A marker file: this replica's member was replaced, so its log is obsolete. */
const replacedName = 'replaced'

/** 'empty': new or wiped. 'log': it has a log. 'lost': it had a log that must not be used. */
export type Contents = 'empty' | 'log' | 'lost'

export async function contentsOf(disk: Disk): Promise<Contents> {
  const names = await disk.list()
  if (names.includes(replacedName)) return 'lost'
  if (names.some((name) => segmentSequence(name) !== undefined)) return 'log'
  return names.some((name) => name.endsWith(suffix) || snapshotIndex(name) !== undefined) ? 'lost' : 'empty'
}

/** Quarantines the log and its snapshots, replacing any earlier quarantined files. */
export async function quarantine(disk: Disk): Promise<void> {
  const names = await disk.list()
  const current = names.filter((name) => segmentSequence(name) !== undefined || snapshotIndex(name) !== undefined)
  // With no current files, a crash interrupted the last rejoin after its quarantine. Keep those files.
  if (current.length > 0)
    for (const name of names) if (name.endsWith(suffix) && !current.includes(name.slice(0, -suffix.length))) await disk.remove(name)
  for (const name of current) await disk.rename(name, `${name}${suffix}`)
  await disk.remove(replacedName)
}

/** Durably marks the log as obsolete. */
export async function markReplaced(disk: Disk): Promise<void> {
  const file = await disk.create(replacedName)
  await file.sync()
  await file.close()
}
