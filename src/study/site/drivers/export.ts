/** Writes a study site into a directory. It replaces only files that an earlier export wrote and nobody has changed since. */
import { createHash } from 'node:crypto'
import { lstat, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { writeAtomically } from '../../../base/machine/atomic-write.js'
import { makeDirectory } from '../../../base/machine/make-directory.js'
import { manualFile, type Site, siteFile } from '../protocol.js'
import { readAssets } from './files.js'
import { readManual } from './manual.js'

/** Lists the files of an export with their hashes, in the format of sha256sum. */
const manifestFile = 'troupe-site.sha256'
const manifestLine = /^[0-9a-f]{64} {2}\S+$/

const lineOf = (name: string, content: string | Buffer): string => `${createHash('sha256').update(content).digest('hex')}  ${name}`
const textOf = (lines: Iterable<string>): string => `${[...lines].join('\n')}\n`

/** Undefined for a directory or a symbolic link. */
async function contentOf(path: string): Promise<Buffer | undefined> {
  return (await lstat(path)).isFile() ? readFile(path) : undefined
}

/** Undefined if the file is not a manifest. */
async function readManifest(path: string): Promise<string[] | undefined> {
  const lines = (await contentOf(path))?.toString().trimEnd().split(/\r?\n/)
  return lines?.every((line) => manifestLine.test(line)) ? lines : undefined
}

async function writeSite(dir: string, files: ReadonlyMap<string, string>): Promise<void> {
  makeDirectory(dir)
  const existing = await readdir(dir)
  const earlier = existing.includes(manifestFile) ? await readManifest(join(dir, manifestFile)) : []
  const lines = [...files].map(([name, content]) => lineOf(name, content))
  const known = new Set([...(earlier ?? []), ...lines])
  const knownNames = new Set([...known].map((line) => line.split('  ')[1]))
  const conflicts = earlier ? [] : [manifestFile]
  const outdated = [] as string[]
  // Where the file system ignores case, Index.html is index.html.
  for (const name of existing.filter((one) => knownNames.has(one.toLowerCase()))) {
    const content = await contentOf(join(dir, name))
    const isExported = content !== undefined && known.has(lineOf(name, content))
    if (files.has(name.toLowerCase())) {
      if (!isExported) conflicts.push(name)
    } else if (isExported) outdated.push(name)
  }
  if (conflicts.length > 0)
    throw new CodedError(
      'NotEmpty',
      `Cannot export to ${dir}: it would overwrite ${conflicts.join(', ')}, which Troupe did not write or which changed since. ` +
        'Choose another directory, or remove that first.',
    )
  // An interrupted export leaves old and new files, and the next one must know both.
  await writeAtomically(join(dir, manifestFile), textOf(known))
  for (const [name, content] of files) await writeAtomically(join(dir, name), content)
  for (const name of outdated) await rm(join(dir, name))
  await writeAtomically(join(dir, manifestFile), textOf(lines))
}

/** Returns the names of the files written. Throws 'NotEmpty' or 'FileUnusable'. */
export async function exportSite(dir: string, site: Site): Promise<string[]> {
  const files = (await readAssets()).set(siteFile, JSON.stringify(site))
  if (site.manualUrl === undefined) files.set(manualFile, JSON.stringify(await readManual()))
  await writeSite(dir, files).catch((error) => {
    throw error instanceof CodedError ? error : new CodedError('FileUnusable', `Cannot export to ${dir}: ${messageOf(error)}`)
  })
  return [...files.keys(), manifestFile]
}
