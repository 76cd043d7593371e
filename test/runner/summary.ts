/** The closing lines of a test run: skips grouped by remedy, failures, and totals. */
import { missingReference } from '../kubernetes/api/reference.js'
import { missingGitOps } from '../oracle/gitops/missing.js'
import type { FileResult } from './run-file.js'

/** With `skipsFail`, only the reference data, Flux and Argo CD may be missing, because they cannot be installed. */
export function summarize(results: readonly FileResult[], skipsFail: boolean): { text: string; ok: boolean } {
  const failures = results.flatMap(({ file, failures }) => failures.map((failure) => `failed: ${file}: ${failure.split('\n')[0]}`))
  const skips = results.flatMap((result) => result.skips)
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  if (skipsFail && skips.some((reason) => reason !== missingReference && reason !== missingGitOps))
    failures.push('failed: tests were skipped although TROUPE_REQUIRE_TOOLS is set')
  const describeSkips = (reason: string): string => {
    const files = results.filter((result) => result.skips.includes(reason)).map(({ file }) => file)
    return `${skips.filter((skip) => skip === reason).length} skipped: ${reason}\n  in ${files.join(', ')}`
  }
  const lines = [
    ...[...new Set(skips)].map(describeSkips),
    ...failures.slice(0, 40),
    `${passed} passed, ${failures.length} failed, ${skips.length} skipped`,
  ]
  return { text: `\n${lines.join('\n')}`, ok: failures.length === 0 }
}
