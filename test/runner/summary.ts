/** The closing lines of a test run: skips grouped by remedy, failures, and totals. */
import type { FileResult } from './run-file.js'

export function summarize(results: readonly FileResult[], skipsFail: boolean): { text: string; ok: boolean } {
  const failures = results.flatMap(({ file, failures }) => failures.map((failure) => `failed: ${file}: ${failure.split('\n')[0]}`))
  const skips = results.flatMap((result) => result.skips)
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  if (skipsFail && skips.length > 0) failures.push('failed: tests were skipped although TROUPE_REQUIRE_TOOLS is set')
  const lines = [
    ...[...new Set(skips)].map((reason) => `${skips.filter((skip) => skip === reason).length} skipped: ${reason}`),
    ...failures.slice(0, 40),
    `${passed} passed, ${failures.length} failed, ${skips.length} skipped`,
  ]
  return { text: `\n${lines.join('\n')}`, ok: failures.length === 0 }
}
