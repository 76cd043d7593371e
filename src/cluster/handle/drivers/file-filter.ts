/** Lets a reader of manifests take a repository that also has other files. */

export type SkipReason = 'excluded' | 'foreign' | 'chart' | 'unused' | 'inflated' | 'ksops'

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
