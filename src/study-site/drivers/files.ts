/** The files of a study site: those that build.mjs bundled, and the lessons. */
import { readdir, readFile } from 'node:fs/promises'
import { CodedError } from '../../base/errors.js'
import { readLesson, readLessons } from '../../study/drivers/lesson-files.js'
import type { Site } from '../protocol.js'

/** By name. */
export async function readAssets(): Promise<Map<string, string>> {
  const folder = new URL('../assets/', import.meta.url)
  const read = async (name: string) => [name, await readFile(new URL(name, folder), 'utf8')] as const
  return new Map(await Promise.all((await readdir(folder)).map(read)))
}

/** A file replaces the built-in lesson of the same name, so a lesson can be copied and changed. */
export function readSite(files: readonly string[]): Site {
  const own = files.map((file) => readLesson(file))
  const names = own.map(({ name }) => name)
  for (const [i, name] of names.entries())
    if (names.indexOf(name) < i)
      throw new CodedError('InvalidOption', `Two lessons are named "${name}": ${files[names.indexOf(name)]} and ${files[i]}. Rename one.`)
  return { own, lessons: readLessons().filter(({ name }) => !names.includes(name)) }
}
