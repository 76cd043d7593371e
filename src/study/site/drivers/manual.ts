/** Reads the package's manual, which a study site shows unless it is served beside the manual's own site. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { studyFile } from '../../drivers/lesson-files.js'
import type { Manual } from '../protocol.js'

export async function readManual(): Promise<Manual> {
  const root = studyFile('../..')
  const inDocs = await readdir(join(root, 'docs'), { recursive: true })
  const paths = ['README.md', ...inDocs.map((path) => `docs/${path.replaceAll('\\', '/')}`)]
  const pages: Record<string, string> = {}
  for (const path of paths.filter((one) => /\.(md|mjs|yaml)$/.test(one)).sort()) pages[path] = await readFile(join(root, path), 'utf8')
  return pages
}
