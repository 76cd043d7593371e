/** The list of accepted findings, which a hunt and a check of manifests share. */
import { CodedError } from './errors.js'
import { formatPath, list, parse, required, type Schema, string, where } from './schema.js'

export const acceptedReason = required(where(string, 'a text that says why the finding is accepted', (reason) => reason.trim() !== ''))

export type ReadDocument = (path: string, ifEmpty: unknown) => Promise<unknown>

/** `given` is a file or the list itself. Throws 'FileUnusable' for a file, and 'InvalidOption' for a list. */
export async function readAcceptedList<Entry extends { readonly id: string }>(
  given: unknown,
  readDocument: ReadDocument,
  schema: Schema<Entry>,
  problemOf?: (entry: Entry) => string | undefined,
): Promise<Entry[]> {
  const invalid = (problem: string): CodedError =>
    typeof given === 'string'
      ? new CodedError('FileUnusable', `Cannot read "${given}": ${problem}`, { details: { path: given } })
      : new CodedError('InvalidOption', `Cannot read the accepted findings: ${problem}`)
  const document = typeof given === 'string' ? await readDocument(given, []) : given
  if (!Array.isArray(document)) throw invalid('expected a list of entries, each with an id and a reason')
  const entries = parse(list(schema), document, (problem) => {
    const [index, ...field] = problem.path
    const text = problem.type === 'unknown-field' ? `unknown field "${problem.name}"` : `${formatPath(field) || 'it'} ${problem.message}`
    return invalid(`entry ${Number(index) + 1}: ${text}`)
  })
  const ids = new Set<string>()
  for (const entry of entries) {
    const problem = ids.has(entry.id) ? `${entry.id} appears twice` : problemOf?.(entry)
    if (problem) throw invalid(problem)
    ids.add(entry.id)
  }
  return entries
}

interface ReviewedEntry {
  readonly id: string
  readonly reason: string
  readonly status: 'found' | 'stale' | 'untested'
  readonly gap?: string
  readonly replacements?: readonly string[]
}

export function entryLine({ id, reason, status, gap, replacements }: ReviewedEntry): string {
  if (replacements) {
    const entries = replacements.map((one) => JSON.stringify({ id: one, reason: reason.trim() }))
    return `Ambiguous entry: ${id} matches several findings, so it accepts none. Replace it with those of these entries that you accept: ${entries.join(', ')}`
  }
  return status === 'stale'
    ? `Stale entry: ${id} (${reason.trim()}) was not found. Remove it from the accepted findings.`
    : `Untested entry: ${id} (${reason.trim()}) was not found, but may remain: ${gap}.`
}

export const unusedEntries = ({ accepted = [] }: { readonly accepted?: readonly ReviewedEntry[] }): ReviewedEntry[] =>
  accepted.filter(({ status, replacements }) => status !== 'found' || replacements !== undefined)
