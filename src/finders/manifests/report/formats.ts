/** The library's functions that format the result of checkManifests(). */
import { refuseUnknownOptions } from '../../../base/unknown-option.js'
import { htmlOf } from '../../../faults/verdicts/report/html.js'
import { junitOf } from '../../../faults/verdicts/report/junit.js'
import { textOf } from '../../../faults/verdicts/report/text.js'
import type { ManifestResult } from '../types.js'
import type { ReplayOptions } from './problem.js'
import { manifestReport } from './report.js'

export type ManifestReportOptions = ReplayOptions

export interface ManifestTextOptions extends ManifestReportOptions {
  /** Also shows each note in full, and all that was assumed, checked and not checked. */
  readonly verbose?: boolean | undefined
}

const replayOptions = ['replayOf', 'replayHint']

/** Formats the result of checkManifests() as text. */
export function manifestReportText(result: ManifestResult, options: ManifestTextOptions = {}): string {
  refuseUnknownOptions('textReport()', options, [...replayOptions, 'verbose'])
  return textOf(manifestReport(result, options), { verbose: options.verbose })
}

/** Formats the result of checkManifests() as an HTML page. */
export function manifestReportHtml(result: ManifestResult, options: ManifestReportOptions = {}): string {
  refuseUnknownOptions('htmlReport()', options, replayOptions)
  return htmlOf(manifestReport(result, options))
}

/** Formats the result of checkManifests() as JUnit XML. */
export function manifestReportJunit(result: ManifestResult, options: ManifestReportOptions = {}): string {
  refuseUnknownOptions('junitReport()', options, replayOptions)
  return junitOf(manifestReport(result, options))
}
