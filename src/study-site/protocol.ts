/** What an export gives the page. */

export interface Lesson {
  readonly name: string
  readonly title: string
  readonly question: string
  readonly story: string
  readonly answer?: string
  readonly code: string
  readonly fixedCode?: string
  readonly schedule?: string
}

export const siteFile = 'lessons.json'

/** The contents of `siteFile`. */
export interface Site {
  /** The lecturer's own lessons. */
  readonly own: readonly Lesson[]
  readonly lessons: readonly Lesson[]
}
