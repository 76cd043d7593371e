/** The report files of `troupe check`, and its annotations in GitHub Actions. */
import { statSync } from 'node:fs'
import { access, constants, lstat, realpath, rm, stat, truncate } from 'node:fs/promises'
import { dirname, relative, resolve, sep } from 'node:path'
import { printable } from '../../api/causes/format.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../machine/make-directory.js'
import { gitRootOf } from '../../manifests/gitops/drivers/git.js'
import type { ManifestReportOptions } from '../../manifests/report/text.js'
import type { ManifestResult } from '../../manifests/types.js'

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
  const taken = await Promise.all(inputs.map((path) => realpath(path).catch(() => resolve(path))))
  const problems: CodedError[] = []
  for (const file of [junit, report, sarif].filter((one) => one !== undefined)) {
    const path = await realpath(file).catch(() => resolve(file))
    try {
      const existing = await stat(path).catch(() => undefined)
      if (existing?.isDirectory() || file.endsWith('/')) throw new Error('it is a directory')
      if (taken.includes(path)) throw new Error('another option names the same file')
      makeDirectory(dirname(file))
      await access(existing ? file : dirname(file), constants.W_OK)
      // A link such as /dev/stdout can lead to a file that another program has open.
      if (existing?.isFile()) await ((await lstat(file)).isFile() ? rm(file).catch(() => truncate(file)) : truncate(file))
    } catch (cause) {
      problems.push(new CodedError('FileUnusable', `Cannot write "${file}": ${messageOf(cause)}`, { cause }))
    }
    taken.push(path)
  }
  if (problems[0]) throw problems[0]
}

/** A file's path from the root of its Git repository, or else from the current folder. */
function pathInRepository(file: string): string | undefined {
  if (!statSync(file, { throwIfNoEntry: false })?.isFile()) return undefined
  const path = relative(gitRootOf(dirname(file)) ?? '', file).split(sep)
  return path[0] === '..' ? undefined : path.join('/')
}

export async function writeReports(
  { junit, report, sarif }: ReportFlags,
  result: ManifestResult,
  options: ManifestReportOptions,
): Promise<void> {
  const placed = { ...options, root: pathInRepository }
  if (process.env['GITHUB_ACTIONS'] === 'true') {
    const annotations = (await import('../../manifests/report/annotations.js')).manifestAnnotations(result, placed).trimEnd()
    // The runner reads its commands from both streams, and stdout may have to be JSON.
    if (annotations) process.stderr.write(`${annotations}\n`)
  }
  if (!junit && !report && !sarif) return
  const { writeText } = await import('../../trace/drivers/save.js')
  if (junit) await writeText(junit, (await import('../../manifests/report/junit.js')).manifestReportJunit(result, options))
  if (sarif) await writeText(sarif, (await import('../../manifests/report/sarif.js')).manifestReportSarif(result, placed))
  if (!report) return
  await writeText(report, (await import('../../manifests/report/html.js')).manifestReportHtml(result, options))
  process.stderr.write(`Report: ${printable(report)}\n`)
}
