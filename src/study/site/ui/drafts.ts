/** The student's edits. One that cannot be saved stays in memory, and the browser asks before it leaves the page. */
import { askBeforeLeaving } from '../../dashboard/ui/lib/unsaved.js'
import { readItem, writeItem } from './storage.js'

interface Unsaved {
  readonly code: string
  /** The saved draft that this edit started from. */
  readonly base: string | undefined
  readonly reason: 'storage-full' | 'other-tab'
}

const unsaved = new Map<string, Unsaved>()
askBeforeLeaving(() => unsaved.size > 0)

export const readDraft = (lesson: string): string | undefined => unsaved.get(lesson)?.code ?? readItem('draft', lesson)

export const whyUnsaved = (lesson: string): Unsaved['reason'] | undefined => unsaved.get(lesson)?.reason

/** `shown` is the draft that this tab showed before the edit. A saved draft that this tab has not shown is never overwritten. */
export function saveDraft(lesson: string, code: string, shown: string | undefined): void {
  const base = baseOf(lesson, shown)
  if (readItem('draft', lesson) !== base) unsaved.set(lesson, { code, base, reason: 'other-tab' })
  else if (writeItem('draft', lesson, code)) unsaved.delete(lesson)
  else unsaved.set(lesson, { code, base, reason: 'storage-full' })
}

/** Deletes the draft that this tab shows. If another tab has saved a different one, that remains. */
export function discardDraft(lesson: string, shown: string | undefined): void {
  if (readItem('draft', lesson) === baseOf(lesson, shown)) writeItem('draft', lesson, undefined)
  unsaved.delete(lesson)
}

function baseOf(lesson: string, shown: string | undefined): string | undefined {
  const edit = unsaved.get(lesson)
  return edit ? edit.base : shown
}
