/** Lets the reader of manifests skip the other files of a repository, and record why it skipped each. */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { matchesGlob } from '../../../../base/glob.js'

/**
 * Why a path was skipped:
 *
 * - excluded: the user excluded it.
 * - foreign: it has no Kubernetes objects.
 * - empty: the user named it, and it has nothing in it.
 * - chart: it is a Helm chart, as a folder or an archive.
 * - link: it is a symbolic link to a folder elsewhere.
 * - unused: no kustomization uses it.
 * - inflated: it is a kustomization with `helmCharts`.
 * - ksops: it is a KSOPS generator of Secrets.
 * - undeployed: no Flux or Argo CD application deploys it.
 */
export type SkipReason = 'excluded' | 'foreign' | 'empty' | 'chart' | 'link' | 'unused' | 'inflated' | 'ksops' | 'undeployed'

export interface FileFilter {
  /** Advice that is appended to an error about a file in a folder. */
  readonly hint: string
  /** Whether the user excluded this file or folder. */
  excludes(path: string): boolean
  skip(path: string, reason: SkipReason): void
  /** Records a path that the user named, which is read even if no kustomization uses it. */
  use(path: string): void
  hasSkippedIn(folder: string): boolean
}

const namesOf = (path: string): string[] => path.replaceAll(sep, '/').split('/').filter(Boolean)

/** Matches a glob against the last segments of a path, or against the whole path if the glob is absolute or starts with `.` or `..`. */
export function matchesPath(pattern: string, path: string): boolean {
  const isAnchored = isAbsolute(pattern) || ['.', '..'].includes(namesOf(pattern)[0] ?? '')
  if (isAnchored) return matchesNames(namesOf(resolve(pattern)), namesOf(resolve(path)))
  return matchesNames(['**', ...namesOf(pattern)], namesOf(relative('.', path)))
}

/** Matches path segments against globs, one for each segment. `**` matches any number of segments. */
function matchesNames(globs: readonly string[], names: readonly string[]): boolean {
  let reached = [true, ...names.map(() => false)]
  for (const glob of globs)
    reached = reached.map((_, i, all) =>
      glob === '**' ? all.lastIndexOf(true, i) >= 0 : all[i - 1] === true && matchesGlob(glob, names[i - 1] ?? ''),
    )
  return reached.at(-1) === true
}
