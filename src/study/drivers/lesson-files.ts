/** Reads lessons from the package's docs/study folder, or from a user's files. */
import { existsSync } from 'node:fs'
import { basename, extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readTextFile } from '../../client/drivers/user-file.js'
import { lessons } from '../catalog.js'
import { type Lesson, parseLesson } from '../lesson-file.js'

/** The path of a file in the package's docs/study folder. */
export const studyFile = (name: string): string => fileURLToPath(new URL(`../../../../docs/study/${name}`, import.meta.url))

/** Reads a module, and the page with the same name if there is one. Throws 'FileUnusable' or 'InvalidScenario'. */
export function readLesson(file: string): Lesson {
  const stem = file.slice(0, file.length - extname(file).length)
  const read = (path: string): string => readTextFile(path, { role: 'the lesson' })
  return parseLesson(basename(stem), read(file), existsSync(`${stem}.md`) ? read(`${stem}.md`) : undefined)
}

/** The package's lessons, in the recommended order. */
export const readLessons = (): Lesson[] =>
  lessons.flatMap(({ name }) => (existsSync(studyFile(`${name}.mjs`)) ? [readLesson(studyFile(`${name}.mjs`))] : []))
