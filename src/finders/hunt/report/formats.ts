/** The library's reports of a hunt. */

import { refuseUnknownOptions } from '../../../base/unknown-option.js'
import { htmlOf } from '../../../faults/verdicts/report/html.js'
import { junitOf } from '../../../faults/verdicts/report/junit.js'
import { textOf } from '../../../faults/verdicts/report/text.js'
import type { HuntResult } from '../types.js'
import { huntReport } from './report.js'

/** Formats a result as text. With `verbose`, it has all that the HTML report has, apart from the cluster's logs. */
export function textReport(result: HuntResult, options: { readonly verbose?: boolean } = {}): string {
  refuseUnknownOptions('textReport()', options, ['verbose'])
  return textOf(huntReport(result), options)
}

/** Formats a result as an HTML page. */
export const htmlReport = (result: HuntResult): string => htmlOf(huntReport(result))

/** Formats a result as JUnit XML. */
export const junitReport = (result: HuntResult): string => junitOf(huntReport(result))
