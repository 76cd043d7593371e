/** Formats the result of a manifest check as GitHub Actions workflow commands, which show each finding at its line in a pull request. */
import type { ManifestResult } from '../types.js'
import { isOpen } from './findings.js'
import { inconclusiveText, type PlacedFinding, placedFindings, type RepositoryReportOptions } from './placed.js'

type Properties = Readonly<Record<string, string | number | undefined>>

type Level = 'error' | 'notice'

/** GitHub's runner keeps this many annotations of each level in a step, and drops the others. */
const perLevelMax = 10

/** Returns one line for each annotation, each ending in a line feed. */
export function manifestAnnotations(result: ManifestResult, options: RepositoryReportOptions): string {
  const placed = placedFindings(result, options)
  const verdict = result.outcome === 'inconclusive' ? [command('error', { title: 'Troupe: inconclusive' }, inconclusiveText(result))] : []
  const ofLevel = (level: Level): string[] => placed.filter((one) => levelOf(one) === level).map(annotationOf)
  return [...withinLimit('error', [...verdict, ...ofLevel('error')]), ...withinLimit('notice', ofLevel('notice'))].join('')
}

/** If there are too many, the last one that fits counts the rest. */
function withinLimit(level: Level, annotations: readonly string[]): readonly string[] {
  if (annotations.length <= perLevelMax) return annotations
  const shown = annotations.slice(0, perLevelMax - 1)
  const rest = `${annotations.length - shown.length} more ${level === 'error' ? 'findings' : 'notes or earlier findings'}`
  return [...shown, command(level, { title: `Troupe: ${rest}` }, `GitHub shows ${perLevelMax} annotations of a kind. See the step's log.`)]
}

const levelOf = ({ finding, isNote }: PlacedFinding): Level => (!isNote && isOpen(finding) ? 'error' : 'notice')

function annotationOf(placed: PlacedFinding): string {
  const { finding, place, text } = placed
  const title = `Troupe: ${finding.rule}${finding.isInBase ? ' (also in the base)' : ''}`
  return command(levelOf(placed), { file: place?.path, line: place?.line, title }, text)
}

function command(name: Level, properties: Properties, message: string): string {
  const pairs = Object.entries(properties).flatMap(([key, value]) =>
    value === undefined ? [] : `${key}=${String(value).replace(/[%\r\n:,]/g, encodeURIComponent)}`,
  )
  return `::${name} ${pairs.join()}::${message.replace(/[%\r\n]/g, encodeURIComponent)}\n`
}
