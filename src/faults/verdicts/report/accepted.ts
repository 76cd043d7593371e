/** The entries of a file of accepted findings that accept nothing, as parts of a report. */
import { entryLine, unusedEntries } from '../../../base/accepted.js'
import type { TestCase } from './junit-suite.js'
import type { Block } from './model.js'

type Reviewed = Parameters<typeof unusedEntries>[0]

export const entriesBlock = (result: Reviewed): Block => ({ title: 'Entries', lines: unusedEntries(result).map(entryLine) })

export const entryCases = (result: Reviewed): TestCase[] =>
  unusedEntries(result).map((entry) => ({ group: 'accepted', name: entry.id, tag: 'skipped', message: entryLine(entry), lines: [] }))
