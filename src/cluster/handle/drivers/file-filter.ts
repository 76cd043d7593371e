/** Lets a reader of manifests take a repository that also has other files. */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { matchesGlob } from '../../../base/glob.js'

export type SkipReason = 'excluded' | 'foreign' | 'chart' | 'unused' | 'inflated' | 'ksops' | 'undeployed'

export interface FileFilter {
  /** Added to an error in a folder. */
  readonly hint: string
  /** Whether the user excluded this file or folder. */
  excludes(path: string): boolean
  skip(path: string, reason: SkipReason): void
  /** Records a path that the user named, which is read even if no kustomization uses it. */
  use(path: string): void
  hasSkippedIn(folder: string): boolean
}

const namesOf = (path: string): string[] => path.replaceAll(sep, '/').split('/').filter(Boolean)

/** A pattern matches the last names of a path, unless it starts at the root or with `.` or `..`. */
export function matchesPath(pattern: string, path: string): boolean {
  const isAnchored = isAbsolute(pattern) || ['.', '..'].includes(namesOf(pattern)[0] ?? '')
  if (isAnchored) return matchesNames(namesOf(resolve(pattern)), namesOf(resolve(path)))
  return matchesNames(['**', ...namesOf(pattern)], namesOf(relative('.', path)))
}

/** `**` stands for any number of names. */
function matchesNames(globs: readonly string[], names: readonly string[]): boolean {
  let reached = [true, ...names.map(() => false)]
  for (const glob of globs)
    reached = reached.map((_, i, all) =>
      glob === '**' ? all.lastIndexOf(true, i) >= 0 : all[i - 1] === true && matchesGlob(glob, names[i - 1] ?? ''),
    )
  return reached.at(-1) === true
}
