/**
 * Exports a run as a Mermaid sequence diagram (mermaid.js.org/syntax/sequenceDiagram.html). Delivered messages become arrows, in order of
 * arrival. Lifecycle events, state changes, faults and violations become notes. The format suits a few dozen messages, so a longer run is truncated with a
 * note.
 */
import { summaryOf, type TraceRecord, titleOf } from './event.js'
import type { Run } from './run.js'
import { changesAfter, formatStateChange } from './states.js'

export interface MermaidOptions {
  /** The most arrows and notes. Default: 200. Mermaid rejects diagrams of more than 50,000 characters. */
  readonly linesMax?: number
}

const labelCharsMax = 80

export function formatMermaid(run: Run, { linesMax = 200 }: MermaidOptions = {}): string {
  const body: { readonly text: string; readonly actors: readonly string[] }[] = []
  let left = 0
  const changes = changesAfter(run.states)
  for (const [i, record] of run.records.entries())
    for (const line of [lineOf(run, i, record), ...changes(i).map((change) => noteOf(change.actor, formatStateChange(change)))]) {
      if (!line) continue
      if (body.length < linesMax) body.push(line)
      else left++
    }
  const shown = new Set(body.flatMap(({ actors }) => actors))
  const lines = ['sequenceDiagram']
  for (const { name } of run.actors) if (shown.has(name)) lines.push(`  participant ${idOf(name)} as ${label(name)}`)
  for (const { text } of body) lines.push(`  ${text}`)
  if (left > 0) {
    const over = [...run.actors.map(({ name }) => name).filter((name) => shown.has(name))]
    const ends = over.length > 1 ? `${idOf(over[0] ?? '')},${idOf(over.at(-1) ?? '')}` : idOf(over[0] ?? '')
    lines.push(`  note over ${ends}: truncated: ${left} of ${left + body.length} messages and events are not shown`)
  }
  return `${lines.join('\n')}\n`
}

function lineOf(run: Run, i: number, record: TraceRecord): { text: string; actors: readonly string[] } | undefined {
  const { kind, actor, peer = '', type, method } = record
  if (kind === 'sent') return undefined
  if (kind === 'received') {
    if ((run.partner[i] ?? -1) < 0) return undefined
    // A request is a solid arrow, a response is dashed, and a failure ends in a cross.
    const arrow = type === 'failure' ? '--x' : type === 'call' || type === 'open' ? '->>' : type === 'cast' ? '-)' : '-->>'
    const text = [type, method, summaryOf(record)].filter(Boolean).join(' ')
    return { text: `${idOf(peer)}${arrow}${idOf(actor)}: ${label(text)}`, actors: [peer, actor] }
  }
  return noteOf(actor, titleOf(record))
}

function noteOf(actor: string, text: string): { text: string; actors: readonly string[] } {
  return { text: `note over ${idOf(actor)}: ${label(text)}`, actors: [actor] }
}

/** Only letters, digits and underscores are safe in Mermaid identifiers. */
function idOf(name: string): string {
  return `a_${name.replace(/[^A-Za-z0-9]/g, '_')}`
}

/** `;` and `#` would end or escape the text. */
function label(text: string): string {
  const clean = text.replace(/\s+/g, ' ').replace(/[;#]/g, ',')
  return clean.length > labelCharsMax ? `${clean.slice(0, labelCharsMax - 1)}…` : clean
}
