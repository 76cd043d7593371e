/** The JSON form of a report: all of its text, with nothing cut or wrapped. docs/reference/failure-reports.md describes the fields. */
import type { Block, Report, ReportProblem } from './model.js'

const blocksOf = (blocks: readonly Block[]): object[] => blocks.flatMap(({ title, lines }) => (lines?.length ? [{ title, lines }] : []))

export const problemJson = ({ status, headline, place, blocks }: ReportProblem): object => ({
  status,
  headline,
  place,
  blocks: blocksOf(blocks),
})

/** `more` has further sections, such as the path of the HTML report. */
export function reportJson(report: Report, more: readonly Block[] = []): object {
  const { title, outcome, summary, problems, reasons, checked, notChecked, sections = [], producer } = report
  return {
    ...{ title, outcome, summary, reasons, checked, notChecked, producer },
    problems: problems.map(problemJson),
    sections: blocksOf([...sections, ...more]),
  }
}
