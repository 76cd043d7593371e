/** The files of a study site: those that build.mjs bundled, and the lessons. */

import { CodedError } from '../../base/errors.js'
import { readAssetFolder } from '../../dashboard/drivers/assets.js'
import { readLesson, readLessons, studyFile } from '../../study/drivers/lesson-files.js'
import { labs } from '../../study/labs/catalog.js'
import type { Site, SiteLesson } from '../protocol.js'

/** By name. */
export async function readAssets(): Promise<Map<string, string>> {
  const folder = new URL('../assets/', import.meta.url)
  return new Map((await readAssetFolder(folder)).map(([name, bytes]) => [name, bytes.toString()]))
}

/** The code runs only in the browser, so a lab is recognized by the line of its skeleton that names it. */
function readPage(file: string): SiteLesson {
  const lesson = readLesson(file)
  const [, declared] = /^export const lab\s*=\s*['"`]([\w-]+)/m.exec(lesson.code) ?? []
  const lab = labs.find(({ name }) => name === declared)
  if (!lab) return lesson
  const tests = lab.tests.map(({ name, points }) => ({ name, points }))
  return { ...lesson, title: lab.title, question: lesson.question || lab.goal, lab: { name: lab.name, tests } }
}

/** A file replaces the built-in lesson or lab of the same name, so a lesson can be copied and changed. */
export function readSite(files: readonly string[]): Site {
  const own = files.map(readPage)
  const names = own.map(({ name }) => name)
  for (const [i, name] of names.entries())
    if (names.indexOf(name) < i)
      throw new CodedError('InvalidOption', `Two lessons are named "${name}": ${files[names.indexOf(name)]} and ${files[i]}. Rename one.`)
  const isKept = ({ name }: { readonly name: string }): boolean => !names.includes(name)
  return {
    own,
    lessons: readLessons().filter(isKept),
    labs: labs.filter(isKept).map(({ name }) => readPage(studyFile(`labs/${name}.mjs`))),
  }
}
