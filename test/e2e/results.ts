/** Reads Ginkgo's JSON report, and renders one run as a section of docs/results.md. */
import { existsSync, readFileSync } from 'node:fs'

export interface SpecResult {
  readonly name: string
  readonly state: 'passed' | 'failed' | 'skipped'
  readonly message: string
}

export interface Run {
  readonly commit: string
  readonly date: string
  readonly runtime: string
  readonly images: string
  readonly command: string
  readonly minutes: number
  readonly kills: number
  readonly crashes: number
  readonly specs: readonly SpecResult[]
}

/** Returns the selected specs. Throws unless the report exists and accounts for all of them. */
export function readReport(path: string): SpecResult[] {
  const [report] = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : []
  if (!report) throw new Error('The suite wrote no report')
  const { SpecReports, PreRunStats, SpecialSuiteFailureReasons } = report
  if (SpecialSuiteFailureReasons?.length) throw new Error(`The suite did not finish: ${SpecialSuiteFailureReasons.join('; ')}`)
  // A spec that the focus excluded is "skipped" without a message; one that skipped itself has a message.
  const specs = SpecReports.filter((spec) => spec.LeafNodeType === 'It' && (spec.State === 'passed' || spec.Failure)).map((spec) => ({
    name: [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText].join(' '),
    state: spec.State === 'passed' || spec.State === 'skipped' ? spec.State : 'failed',
    message: spec.Failure?.Message ?? '',
  }))
  if (specs.length === 0 || specs.length < PreRunStats.SpecsThatWillRun)
    throw new Error(`The report has results for ${specs.length} of ${PreRunStats.SpecsThatWillRun} selected specs`)
  return specs.sort((a, b) => (a.name < b.name ? -1 : 1))
}

const areaOf = ({ name }: SpecResult): string => /\[(sig-[\w-]+)\]/.exec(name)?.[1] ?? 'other'

function row(area: string, specs: readonly SpecResult[]): string {
  const counts = ['passed', 'failed', 'skipped'].map((state) => specs.filter((spec) => spec.state === state).length)
  return `| ${area} | ${specs.length} | ${counts.join(' | ')} |`
}

/** Replaces the page's previous run of this suite, so results never accumulate. A suite's first run is appended. */
export function withRun(
  page: string,
  suite: string,
  { commit, date, runtime, images, command, minutes, kills, crashes, specs }: Run,
): string {
  const failed = specs.filter(({ state }) => state === 'failed').map(({ name }) => `- \`${name.replaceAll('`', "'")}\``)
  const section = [
    `- Commit ${commit}, ${date}, runtime \`${runtime}\`, ${minutes} minutes`,
    `- Command: \`${command}\``,
    `- Actors killed: ${kills}. Actors that crashed or hung by themselves: ${crashes}`,
    `- Images: ${images}`,
    '',
    '| Area | Specs | Passed | Failed | Skipped by the suite |',
    '|---|---|---|---|---|',
    ...[...new Set(specs.map(areaOf))].map((area) =>
      row(
        area,
        specs.filter((spec) => areaOf(spec) === area),
      ),
    ),
    row('all', specs),
    ...(failed.length > 0 ? ['', 'Failed:', '', ...failed] : []),
  ]
  const [open, close] = [`<!-- ${suite} -->\n`, `\n<!-- /${suite} -->`]
  if (!page.includes(open) || !page.includes(close)) return `${page}\n## e2e specs: ${suite}\n\n${open}${section.join('\n')}${close}\n`
  return page.slice(0, page.indexOf(open) + open.length) + section.join('\n') + page.slice(page.indexOf(close))
}
