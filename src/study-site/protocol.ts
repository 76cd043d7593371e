/** What an export gives the page. */
import type { Lesson } from '../study/lesson-file.js'

export const siteFile = 'lessons.json'

/** The contents of `siteFile`. */
export interface Site {
  /** The lecturer's own lessons. */
  readonly own: readonly Lesson[]
  readonly lessons: readonly Lesson[]
}
