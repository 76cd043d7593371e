/** The text of a row. It is shortened for reading; the panel shows the record as it is. */
import { isMessage, type TraceRecord, titleOf } from '../event.js'
import { isIncident, isRaft } from '../focus.js'
import { colourOfLife, type Scene } from './scene.js'

type TextPart = readonly [text: string, colour: string, weight?: number]

/** Names a Raft message by its type and an API request by its verb, and drops the prefixes of paths and store keys. */
export function summarize({ type = 'cast', method = '', detail = '', objects }: TraceRecord): readonly [name: string, rest: string] {
  const rest = detail.replace(/\/(api|apis\/[^/]+)\/v\w+\/(namespaces\/[^/]+\/)?|\/registry\//g, '')
  // The path of a create does not name its object.
  if (objects && /^POST [^/]*$/.test(rest)) return ['POST', objects.join(' ')]
  if (type !== 'call' && type !== 'cast' && type !== 'open') return [type, rest]
  const head = (method === 'raft' ? /^(?:type )?(\w+) (?:from \d+ to \d+ )?/ : /^(GET|POST|PUT|PATCH|DELETE) /).exec(rest)
  return head ? [head[1] ?? method, rest.slice(head[0].length)] : [method, rest]
}

function lifecycleText(record: TraceRecord): string {
  const { kind, actor, incarnation } = record
  if (kind === 'violation') return titleOf(record)
  if (kind === 'started') return `${actor} ${incarnation > 1 ? 'restarted' : 'started'}`
  return `${actor} ${titleOf(record).replace('fault: over:', 'healed:').replace('killed: killed', 'killed')}`
}

export function rowText({ model, palette, layout }: Scene, record: TraceRecord, i: number): TextPart[] {
  const { kind, actor, peer, type = 'cast', request = '', objects } = record
  const [soft, ink] = [palette.of('soft'), palette.of('ink')]
  const folded = model.folds.get(i)
  if (folded)
    return [
      [
        `⋯ ${folded.toLocaleString('en')} ${objects ? 'Lease' : model.filter.foldsRaft && isRaft(record) ? 'Raft' : 'heartbeat'} events folded`,
        soft,
      ],
    ]
  if (!isMessage(record)) return [[lifecycleText(record), colourOfLife(palette, kind), isIncident(record) ? 600 : 400]]
  const [name, rest] = summarize(record)
  if (layout.descriptionX === undefined) return [[`${name} ${rest}`, palette.of(type)]]
  if (kind === 'received') return [[`    ${actor} receives ${name} from ${peer}`, soft]]
  const call = type === 'result' ? model.calls.get(request) : undefined
  return [
    [`${actor} → ${peer}  `, ink],
    [`${name}  `, palette.of(type), 600],
    [rest && `${rest}  `, ink],
    [call ? `for ${summarize(call).join(' ')}` : '', soft],
  ]
}
