/** The reports of a chaos run, each with all its parts. */
import { runReport } from '../../src/faults/report/run-report.js'
import { htmlOf } from '../../src/faults/verdicts/report/html.js'
import { junitOf } from '../../src/faults/verdicts/report/junit.js'
import { textOf } from '../../src/faults/verdicts/report/text.js'

export const reportText = (result) => textOf(runReport(result), { verbose: true })
export const reportHtml = (result, more?) => htmlOf(runReport(result, more))
export const reportJunit = (result) => junitOf(runReport(result))
