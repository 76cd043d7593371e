/** Decides which paths a check of manifests excludes, and records all that it skips. */
import { relative, resolve, sep } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { type FileFilter, matchesPath, type SkipReason } from '../../../cluster/threads/handle/drivers/manifests.js'
import { chartFoldersIn, isLibrary } from '../gitops/drivers/chart-folders.js'
import type { ReaderRemarks } from '../input/gitops.js'
import type { Skipped } from '../input/remarks.js'

/** What is skipped for these reasons can hold objects that a cluster would get, so it prevents a pass. */
const unreadReasons: readonly SkipReason[] = ['empty', 'chart', 'inflated', 'link']

export class ManifestFilter implements FileFilter {
  readonly hint: string
  readonly #patterns: readonly string[]
  readonly #unmatched: Set<string>
  readonly #nameOf: (option: string) => string
  readonly #used = new Set<string>()
  readonly #skipped = new Map<string, SkipReason>()

  /** `nameOf` names an option in messages. Throws 'InvalidOption'. */
  constructor(patterns: readonly string[], nameOf: (option: string) => string) {
    if (patterns.includes(''))
      throw new CodedError('InvalidOption', `Cannot use ${nameOf('exclude')}: a pattern is empty`, { details: { option: 'exclude' } })
    this.hint = `To leave out a file or folder, use ${nameOf('exclude')}.`
    this.#patterns = patterns
    this.#unmatched = new Set(patterns)
    this.#nameOf = nameOf
  }

  excludes(path: string): boolean {
    const matching = this.#patterns.filter((pattern) => matchesPath(pattern, path))
    for (const pattern of matching) this.#unmatched.delete(pattern)
    if (matching.length > 0) this.skip(path, 'excluded')
    return matching.length > 0
  }

  /**
   * Whether any pattern passes `test`, for matching things other than paths, such as application names. Matching patterns count as used.
   */
  matchesName(test: (pattern: string) => boolean): boolean {
    const matching = this.#patterns.filter(test)
    for (const pattern of matching) this.#unmatched.delete(pattern)
    return matching.length > 0
  }

  skip(path: string, reason: SkipReason): void {
    this.#skipped.set(path, reason)
  }

  use(path: string): void {
    this.#used.add(resolve(path))
  }

  hasSkippedIn(folder: string): boolean {
    return [...this.#skipped.keys()].some((path) => relative(folder, path).split(sep)[0] !== '..')
  }

  /** Returns the report's remarks about skipped paths and unused patterns. Call it after all input has been read. */
  remarks(): ReaderRemarks {
    const orExclude = `or leave them out with ${this.#nameOf('exclude')}`
    const titles: Record<SkipReason, string> = {
      excluded: `paths that match ${this.#nameOf('exclude')}`,
      foreign: 'files that are not Kubernetes objects',
      empty: `named paths that are empty (write them again, ${orExclude})`,
      ksops: 'the Secrets of these KSOPS generators',
      inflated: `kustomizations with helmCharts (check each by itself, ${orExclude})`,
      chart: `Helm charts (check each by itself, ${orExclude})`,
      link: `links to folders (name them too, ${orExclude})`,
      undeployed: 'paths that no application deploys',
      unused: 'paths that no kustomization uses',
    }
    const isUsed = (path: string): boolean => this.#used.has(resolve(path))
    // A chart beside a kustomization is another way to deploy, and not a file that was forgotten.
    const unused = [...this.#skipped].filter(([, reason]) => reason === 'unused')
    for (const chart of unused.flatMap(([path]) => chartFoldersIn(path))) if (!this.excludes(chart)) this.skip(chart, 'chart')
    const all = [...this.#skipped].filter(([path, reason]) => !(['unused', 'chart', 'link'].includes(reason) && isUsed(path)))
    const isUnread = ([path, reason]: [string, SkipReason]): boolean =>
      unreadReasons.includes(reason) && !(reason === 'chart' && isLibrary(path))
    const titled = ([path, reason]: [string, SkipReason]): Skipped => [
      reason === 'chart' && isLibrary(path) ? 'library charts' : titles[reason],
      path,
    ]
    return {
      hasExclusions: [...this.#skipped.values()].includes('excluded'),
      assumed: [...this.#unmatched].map(
        (pattern) => `The pattern "${pattern}" of ${this.#nameOf('exclude')} matches nothing in the input.`,
      ),
      skipped: all.filter((one) => !isUnread(one)).map(titled),
      unread: all.filter(isUnread).map(titled),
    }
  }
}
