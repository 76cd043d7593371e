/** The student's edits, in the browser's storage. Sites that share an origin keep theirs apart by path. */

const keyOf = (lesson: string): string => `troupe.study:${new URL('.', location.href).pathname}:${lesson}`

export const readDraft = (lesson: string): string | undefined => localStorage.getItem(keyOf(lesson)) ?? undefined

/** `undefined` deletes the draft. Returns false if the storage is full. */
export function saveDraft(lesson: string, code: string | undefined): boolean {
  try {
    if (code === undefined) localStorage.removeItem(keyOf(lesson))
    else localStorage.setItem(keyOf(lesson), code)
    return true
  } catch {
    return false
  }
}
