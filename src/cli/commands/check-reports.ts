/** The report files of `troupe check`, and its annotations in GitHub Actions. */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { access, constants, lstat, readFile, realpath, rm, stat, truncate } from 'node:fs/promises'
import { dirname, relative, resolve, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { isInGitHubActions, writeWorkflowCommands } from '../../base/platform/workflow-commands.js'
import { gitRootOf } from '../../finders/manifests/gitops/drivers/git.js'
import { type ManifestReportOptions, manifestReportHtml, manifestReportJunit } from '../../finders/manifests/report/formats.js'
import type { ManifestResult } from '../../finders/manifests/types.js'
import { printable } from '../../kubernetes/why/format.js'

export interface ReportFlags {
  readonly junit?: string
  readonly report?: string
  readonly sarif?: string
}

/**
 * Deletes the reports of an earlier check, so that a check that ends with an error cannot leave a passing one in place. Throws
 * 'FileUnusable' now if a report could not be written later. `inputs` are the paths that the check reads.
 */
export async function prepareReports({ junit, report, sarif }: ReportFlags, inputs: readonly string[]): Promise<void> {
  const taken = await Promise.all(inputs.map(realPathOf))
  const problems: CodedError[] = []
  for (const file of [junit, report, sarif].filter((one) => one !== undefined)) {
    const path = await realPathOf(file)
    try {
      const existing = await stat(path).catch(() => undefined)
      if (existing?.isDirectory() || file.endsWith('/')) throw new Error('it is a directory')
      if (taken.includes(path)) throw new Error('another option names the same file')
      if (existing?.isFile() && (await mayBeInput(path, taken))) throw new Error('it is a manifest or another input, and not a report')
      makeDirectory(dirname(file))
      await access(existing ? file : dirname(file), constants.W_OK)
      // A symbolic link such as /dev/stdout can lead to a file that another program has open, so that file is truncated and not deleted.
      if (existing?.isFile()) await ((await lstat(file)).isFile() ? rm(file).catch(() => truncate(file)) : truncate(file))
    } catch (cause) {
      problems.push(new CodedError('FileUnusable', `Cannot write "${file}": ${messageOf(cause)}`, { cause }))
    }
    taken.push(path)
  }
  if (problems[0]) throw problems[0]
}

/** Deletes the earlier reports that a command line names, after Commander has refused that command line. */
export async function removeReportsAfterUsageError(args: string[]): Promise<void> {
  const path = { type: 'string' } as const
  const { values, positionals } = parseArgs({ args, options: { junit: path, report: path, sarif: path }, strict: false })
  const existing = Object.entries(values).filter(([, file]) => typeof file === 'string' && existsSync(file))
  // The usage error has been printed, and is what the user must correct first.
  await prepareReports(Object.fromEntries(existing), positionals).catch(() => undefined)
}

const realPathOf = (path: string): Promise<string> => realpath(path).catch(() => resolve(path))

/**
 * Whether a file may be an input of the check: a YAML, JSON or template file that is not a report, and that is in one of the folders or has
 * Kubernetes objects, to which a kustomization could refer.
 */
async function mayBeInput(file: string, folders: readonly string[]): Promise<boolean> {
  if (!/\.(ya?ml|json|tpl)$/i.test(file)) return false
  const text = await readFile(file, 'utf8').catch(() => '')
  const isReport = /^\s*($|<|\{\s*"\$schema":\s*"[^"]*sarif)/.test(text)
  return !isReport && (folders.some((folder) => file.startsWith(folder + sep)) || /\bapiVersion"?\s*:/.test(text))
}

/** A file's path from the root of its Git repository, or else from the current folder. GitHub cannot show a line of a symbolic link. */
function pathInRepository(given: string): string | undefined {
  if (!statSync(given, { throwIfNoEntry: false })?.isFile()) return undefined
  const file = realpathSync(given)
  const path = relative(gitRootOf(dirname(file)) ?? '', file).split(sep)
  return path[0] === '..' ? undefined : path.join('/')
}

export async function writeReports(
  { junit, report, sarif }: ReportFlags,
  result: ManifestResult,
  options: ManifestReportOptions,
): Promise<void> {
  const placed = { ...options, root: pathInRepository }
  if (isInGitHubActions())
    writeWorkflowCommands((await import('../../finders/manifests/report/annotations.js')).manifestAnnotations(result, placed))
  if (!junit && !report && !sarif) return
  const { writeText } = await import('../../kernel/trace/drivers/save.js')
  if (junit) await writeText(junit, manifestReportJunit(result, options))
  if (sarif) await writeText(sarif, (await import('../../finders/manifests/report/sarif.js')).manifestReportSarif(result, placed))
  if (!report) return
  await writeText(report, manifestReportHtml(result, options))
  process.stderr.write(`Report: ${printable(report)}\n`)
}
