/** What an export gives the page. */
import type { Lesson } from '../lesson-file.js'

export const siteFile = 'lessons.json'
export const manualFile = 'manual.json'

/** The contents of `manualFile`: the text of each page and example, by its path in the package. */
export type Manual = Readonly<Record<string, string>>

export interface LabOutline {
  readonly name: string
  readonly tests: readonly { readonly name: string; readonly points: number }[]
  /** The text of a teacher's lab file. The worker contains the built-in labs. */
  readonly source?: string | undefined
}

/** A lesson, or the page and code of a lab. */
export interface SiteLesson extends Lesson {
  readonly lab?: LabOutline
}

/** The contents of `siteFile`. */
export interface Site {
  /** The lecturer's own lessons and labs. */
  readonly own: readonly SiteLesson[]
  readonly lessons: readonly SiteLesson[]
  readonly labs: readonly SiteLesson[]
  /** The page that describes what a lab's code can call, as Markdown. */
  readonly api: string
  /** The address of the manual's own site, relative to this one. Without it, this site has `manualFile` and shows that. */
  readonly manualUrl?: string
}

/** In the recommended order. */
export const pagesOf = ({ own, lessons, labs }: Site): SiteLesson[] => [...own, ...lessons, ...labs]
