/** The text of a row. It is shortened for reading; the panel shows the record as it is. */
import { isMessage, type TraceRecord, titleOf } from '../event.js'
import { isIncident, isRaft } from '../focus.js'
import { colourOfLife, type LabelScene } from './scene.js'

export interface Part {
  readonly text: string
  readonly colour: string
  readonly weight?: number
  readonly background?: string
}

/** The fields of Raft's messages that only its optimizations need. */
const minorRaftFields = / (commit \d+ commitTerm|hintIndex|hintTerm|readSequence|transfer) \w+/g

/** Names a Raft message by its type and an API request by its verb, and drops the prefixes of paths and store keys. */
function summarize({ type = 'cast', method = '', detail = '', objects }: TraceRecord): readonly [name: string, rest: string] {
  const rest = detail.replace(/\/(api|apis\/[^/]+)\/v\w+\/(namespaces\/[^/]+\/)?|\/registry\//g, '')
  // The path of a create does not name its object.
  if (objects && /^POST [^/]*$/.test(rest)) return ['POST', objects.join(' ')]
  if (type !== 'call' && type !== 'cast' && type !== 'open') return [type === 'item' && objects ? 'watch event' : type, rest]
  const head = (method === 'raft' ? /^(?:type )?(\w+) (?:from \d+ to \d+ )?/ : /^(GET|POST|PUT|PATCH|DELETE) /).exec(rest)
  const fields = rest.slice(head?.[0].length)
  return [head?.[1] ?? method, method === 'raft' ? fields.replace(minorRaftFields, '') : fields]
}

function lifecycleText(record: TraceRecord): string {
  const { kind, actor, incarnation } = record
  if (kind === 'violation') return titleOf(record)
  if (kind === 'started') return `${actor} ${incarnation > 1 ? 'restarted' : 'started'}`
  return `${actor} ${titleOf(record).replace('fault: over:', 'healed:').replace('killed: killed', 'killed')}`
}

/** The row that stands for `length` events, of which `record` is the first. */
export function foldText({ model, palette }: LabelScene, record: TraceRecord, length: number): Part {
  const what = record.objects ? 'Lease' : model.filter.foldsRaft && isRaft(record) ? 'Raft' : 'heartbeat'
  return { text: `⋯ ${length.toLocaleString('en')} ${what} events folded`, colour: palette.of('soft') }
}

export function rowText({ model, palette }: LabelScene, record: TraceRecord, hasRoute: boolean): Part[] {
  const { kind, actor, peer, type = 'cast', request = '' } = record
  const soft = palette.of('soft')
  const ink = palette.of('ink')
  if (!isMessage(record))
    return [{ text: lifecycleText(record), colour: colourOfLife(palette, kind), weight: isIncident(record) ? 600 : 400 }]
  const [name, rest] = summarize(record)
  if (kind === 'received') return [{ text: `    ${actor} receives ${name}${hasRoute ? ` from ${peer}` : ''}`, colour: soft }]
  const call = type === 'result' ? model.calls.get(request) : undefined
  return [
    { text: hasRoute ? `${actor} → ${peer}` : '', colour: ink },
    { text: name, colour: palette.of(type), weight: 600 },
    { text: rest, colour: ink },
    { text: call ? `for ${summarize(call).join(' ')}` : '', colour: soft },
  ]
}
