/** The files of a study site: those that build.mjs bundled, and the lessons. */

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { readAssetFolder } from '../../dashboard/drivers/assets.js'
import { readLab } from '../../drivers/grading.js'
import { readLesson, readLessons, studyFile } from '../../drivers/lesson-files.js'
import { labs } from '../../labs/catalog.js'
import { declaredLab, type LabSummary, summaryOf } from '../../labs/lab-file.js'
import { type Lesson, parseLesson } from '../../lesson-file.js'
import type { Site, SiteLesson } from '../protocol.js'

/** Returns the text of each bundled asset, by file name. */
export async function readAssets(): Promise<Map<string, string>> {
  const folder = new URL('../assets/', import.meta.url)
  return new Map((await readAssetFolder(folder)).map(([name, bytes]) => [name, bytes.toString()]))
}

const importsOf = (code: string): string[] =>
  [...code.matchAll(/^import\s(?:[\w\s{},*$]*from)?\s*['"]([^'"]+)/gm)].map(([, name = '']) => name)

const withLab = (lesson: Lesson, { name, title, goal, tests }: LabSummary, source?: string): SiteLesson => ({
  ...lesson,
  title,
  question: lesson.question || goal,
  lab: { name, tests, source },
})

async function readLabFile(file: string, source: string): Promise<SiteLesson> {
  const foreign = importsOf(source).find((name) => !/^(troupe\/(labs|actors)|(node:)?assert(\/strict)?)$/.test(name))
  if (foreign)
    throw new CodedError(
      'InvalidScenario',
      `Cannot add ${file} to the site: it imports "${foreign}". A browser has only troupe/labs, troupe/actors and node:assert.`,
    )
  const lab = await readLab(resolve(file))
  return withLab(parseLesson(lab.name, lab.skeleton ?? '', lab.page), lab, source)
}

/**
 * Reads a lesson, a lab's solution or a teacher's lab file. Only a lab file is executed here. Lessons and solutions run in the browser, so
 * the kind of a file is detected from its text.
 */
async function readPage(file: string): Promise<SiteLesson> {
  const lesson = readLesson(file)
  if (importsOf(lesson.code).includes('troupe/labs') && /\bdefineLab\b/.test(lesson.code)) return readLabFile(file, lesson.code)
  const lab = labs.find(({ name }) => name === declaredLab(lesson.code))
  return lab ? withLab(lesson, summaryOf(lab)) : lesson
}

/** A file replaces the built-in lesson or lab of the same name, so a lesson can be copied and changed. */
export async function readSite(files: readonly string[]): Promise<Site> {
  const own = await Promise.all(files.map(readPage))
  const names = own.map(({ name }) => name)
  for (const [i, name] of names.entries())
    if (names.indexOf(name) < i)
      throw new CodedError('InvalidOption', `Two lessons are named "${name}": ${files[names.indexOf(name)]} and ${files[i]}. Rename one.`)
  const isKept = ({ name }: { readonly name: string }): boolean => !names.includes(name)
  return {
    own,
    lessons: readLessons().filter(isKept),
    labs: await Promise.all(labs.filter(isKept).map(({ name }) => readPage(studyFile(`labs/${name}.mjs`)))),
    api: await readFile(studyFile('labs/api.md'), 'utf8'),
  }
}
