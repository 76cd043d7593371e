/** Decides which paths a check of manifests excludes, and records all that it skips. */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { grouped } from '../../base/lists.js'
import type { FileFilter, SkipReason } from '../../cluster/handle/drivers/manifests.js'
import { matchesGlob } from '../../kernel/faults.js'
import { type InputRemarks, listLines } from '../../sim/manifests/input/remarks.js'

export class ManifestFilter implements FileFilter {
  readonly #patterns: readonly string[]
  readonly #unused: Set<string>
  readonly #nameOf: (option: string) => string
  readonly #skipped = new Map<string, SkipReason>()

  /** `nameOf` names an option in messages. Throws 'InvalidOption'. */
  constructor(patterns: readonly string[], nameOf: (option: string) => string) {
    if (patterns.includes(''))
      throw new CodedError('InvalidOption', `Cannot use ${nameOf('exclude')}: a pattern is empty`, { details: { option: 'exclude' } })
    this.#patterns = patterns
    this.#unused = new Set(patterns)
    this.#nameOf = nameOf
  }

  excludes(path: string): boolean {
    const matching = this.#patterns.filter((pattern) => matchesPath(pattern, path))
    for (const pattern of matching) this.#unused.delete(pattern)
    if (matching.length > 0) this.skip(path, 'excluded')
    return matching.length > 0
  }

  skip(path: string, reason: SkipReason): void {
    this.#skipped.set(path, reason)
  }

  /** Call it after everything has been read. */
  remarks(): InputRemarks {
    const titles: Record<SkipReason, string> = {
      excluded: `paths that match ${this.#nameOf('exclude')}`,
      foreign: 'files that are not Kubernetes objects',
      encrypted: 'files in which SOPS has encrypted the kind or name',
      chart: `Helm charts, which need ${this.#nameOf('chart')}`,
      component: 'kustomize components that no kustomization of the input uses',
    }
    return {
      hasExclusions: [...this.#skipped.values()].includes('excluded'),
      assumed: [...this.#unused].map((pattern) => `The pattern "${pattern}" of ${this.#nameOf('exclude')} matches nothing in the input.`),
      notChecked: [...grouped([...this.#skipped], ([, reason]) => reason)].flatMap(([reason, all]) =>
        listLines(titles[reason], all.map(([path]) => path).sort()),
      ),
    }
  }
}

const namesOf = (path: string): string[] => path.replaceAll(sep, '/').split('/').filter(Boolean)

/** A pattern matches the last names of a path, unless it starts at the root or with `.` or `..`. */
function matchesPath(pattern: string, path: string): boolean {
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
