/** Turns the failing run of a model check or of a graded test into a problem of the report. */
import type { ReportProblem } from '../faults/verdicts/report/model.js'
import type { Counterexample } from './labs/grade.js'
import { explanationLines } from './user-actors/model/explain/lines.js'

export function counterexampleProblem({ message, explanation }: Counterexample, replay: string | undefined): ReportProblem {
  const [headline = '', ...evidence] = message.split('\n')
  return {
    status: 'failed',
    headline,
    blocks: [
      { title: 'Steps', lines: explanation && explanationLines(explanation), form: 'aligned' },
      { title: 'Evidence', lines: evidence, form: 'aligned' },
      { title: 'Replay', lines: replay ? [replay] : [], form: 'verbatim' },
    ],
  }
}
