/** Formats the result of a manifest check as GitHub Actions workflow commands, which show each finding at its line in a pull request. */
import type { ManifestResult } from '../types.js'
import { inconclusiveText, type PlacedFinding, placedFindings, type RepositoryReportOptions } from './placed.js'
import { isOpen } from './text.js'

type Properties = Readonly<Record<string, string | number | undefined>>

/** Returns one line for each annotation, each ending in a line feed. An accepted finding gets no annotation. */
export function manifestAnnotations(result: ManifestResult, options: RepositoryReportOptions): string {
  const shown = placedFindings(result, options).filter(({ finding }) => finding.accepted === undefined)
  const verdict = result.outcome === 'inconclusive' ? [command('error', { title: 'Troupe: inconclusive' }, inconclusiveText(result))] : []
  return [...verdict, ...shown.map(annotationOf)].join('')
}

function annotationOf({ finding, isNote, place, text }: PlacedFinding): string {
  const title = `Troupe: ${finding.rule}${finding.isInBase ? ' (also in the base)' : ''}`
  return command(!isNote && isOpen(finding) ? 'error' : 'notice', { file: place?.path, line: place?.line, title }, text)
}

function command(name: 'error' | 'notice', properties: Properties, message: string): string {
  const pairs = Object.entries(properties).flatMap(([key, value]) =>
    value === undefined ? [] : `${key}=${String(value).replace(/[%\r\n:,]/g, encodeURIComponent)}`,
  )
  return `::${name} ${pairs.join()}::${message.replace(/[%\r\n]/g, encodeURIComponent)}\n`
}
