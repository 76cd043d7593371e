/** Reads lessons from the package's docs/study folder, or from a user's files. */
import { existsSync } from 'node:fs'
import { basename, extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defined } from '../../base/assert.js'
import { readTextFile } from '../../kubernetes/client/drivers/user-file.js'
import { lessonOf, lessons } from '../catalog.js'
import { type Lesson, parseLesson } from '../lesson-file.js'
import type { LoadedLesson } from '../run-lesson.js'
import { exportedSystem } from '../user-actors/definition.js'

/** The path of a file in the package's docs/study folder. */
export const studyFile = (name: string): string => fileURLToPath(new URL(`../../../../docs/study/${name}`, import.meta.url))

/** Whether an argument names a file, and not a built-in lesson or lab. */
export const isPath = (argument: string): boolean => /[./\\]/.test(argument)

/** Reads a module, and the page with the same name if there is one. Throws 'FileUnusable'. */
export function readLesson(file: string): Lesson {
  const stem = file.slice(0, file.length - extname(file).length)
  const read = (path: string): string => readTextFile(path, { role: 'the lesson' })
  return parseLesson(basename(stem), read(file), existsSync(`${stem}.md`) ? read(`${stem}.md`) : undefined)
}

/** The package's lessons, in the recommended order. */
export const readLessons = (): Lesson[] => lessons.map(({ name }) => readLesson(studyFile(`${name}.mjs`)))

/** Loads one of the package's lessons. Throws 'InvalidOption' for an unknown name. */
export async function loadLesson(name: string, fixed = false): Promise<LoadedLesson> {
  const lesson = readLesson(studyFile(`${lessonOf(name).name}.mjs`))
  // The fixed code is in no file, and a data: URL cannot resolve a package's name.
  const actors = JSON.stringify(new URL('../../library/actors.js', import.meta.url).href)
  const code = defined(fixed ? lesson.fixedCode : lesson.code, 'every lesson has a fix').replace("'troupe/actors'", () => actors)
  // webpack would take a template inside import() for a folder, and fail before a guard can explain.
  const url = `data:text/javascript,${encodeURIComponent(code)}`
  const system = defined(exportedSystem(await import(url)), 'a lesson exports a system')
  return { lesson, fixed, system: { ...system, title: fixed ? `${lesson.title} (fixed)` : lesson.title, question: lesson.question } }
}
