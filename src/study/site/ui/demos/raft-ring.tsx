/** The servers in a circle, and the messages between them. The tables beside it have the same facts as text. */
import type { PacketView, RaftView, ServerView } from '../../../playground/demos/raft/view.js'
import { roles, toneOf } from './raft-tones.js'

interface Point {
  readonly x: number
  readonly y: number
}

const radius = 28
const timerRadius = radius + 5

function placeOf(id: number, count: number): Point {
  const angle = (2 * Math.PI * (id - 1)) / count
  return { x: 150 * Math.sin(angle), y: (count > 3 ? 11 : 28) - 114 * Math.cos(angle) }
}

interface Props {
  view: RaftView
  at: number
  selected: number | undefined
  onSelect(id: number): void
}

export function Ring({ view: { servers, packets }, at, selected, onSelect }: Props) {
  const place = (id: number): Point => placeOf(id, servers.length)
  const links = servers.flatMap((a) =>
    servers.filter((b) => a.id < b.id && a.isCutOff === b.isCutOff).map((b) => [place(a.id), place(b.id)] as const),
  )
  return (
    <>
      <svg class="fill" viewBox="-260 -144 520 288" role="img" aria-label="The servers and the messages between them">
        <path class="links" d={links.map(([a, b]) => `M${a.x} ${a.y}L${b.x} ${b.y}`).join('')} />
        {servers.map((server) => (
          <Server key={server.id} server={server} place={place(server.id)} />
        ))}
        {packets.map((packet) => (
          <g
            key={packet.id}
            class={`packet ${toneOf(packet)}`}
            data-selected={packet.id === selected}
            onPointerDown={() => onSelect(packet.id)}
          >
            <Packet packet={packet} at={at} from={place(packet.message.from)} to={place(packet.message.to)} />
          </g>
        ))}
      </svg>
      <small class="legend muted">
        {Object.entries({ warn: 'vote', ok: 'append', neutral: 'heartbeat', bad: 'refusal' }).map(([tone, label]) => (
          <span key={tone}>
            <span class={`dot ${tone}`} /> {label}
          </span>
        ))}
        <span>○ response</span>
        <span>Arc: election timer</span>
      </small>
    </>
  )
}

function Server({ server: { name, role, term, timer, votes, isCutOff }, place: { x, y } }: { server: ServerView; place: Point }) {
  const side = x < 0 ? -1 : 1
  const textX = side * (timerRadius + 7)
  return (
    <g class={`server ${role} ${roles[role].tone}`} transform={`translate(${x} ${y})`}>
      <circle class="body" r={radius} />
      {timer && role !== 'leader' && (
        <circle class="timer" r={timerRadius} pathLength={timer.longestMs} stroke-dasharray={`${timer.leftMs} ${timer.longestMs}`} />
      )}
      <text class="name" y={-2}>
        {name}
      </text>
      <text class="term" y={13}>
        term {term}
      </text>
      <g text-anchor={side < 0 ? 'end' : 'start'}>
        <text class="bad" x={textX} y={-20}>
          {isCutOff && 'cut off'}
        </text>
        <text x={textX} y={-6}>
          {role === 'preCandidate' ? 'pre-vote' : role}
        </text>
      </g>
      {votes.map((vote, i) => (
        <text
          key={i}
          class={`vote ${vote ? 'ok' : vote === false ? 'bad' : 'neutral'}`}
          x={textX + 12 * (i + 0.5 - (side < 0 ? votes.length : 0))}
          y={9}
        >
          {vote ? '✓' : vote === false ? '✕' : '·'}
        </text>
      ))}
    </g>
  )
}

/** It keeps to the right of its link, so that messages in opposite directions pass each other. */
function Packet({
  packet: { message, sentAt, arrivesAt, route, summary },
  at,
  from,
  to,
}: {
  packet: PacketView
  at: number
  from: Point
  to: Point
}) {
  const margin = timerRadius + 9
  const length = Math.hypot(to.x - from.x, to.y - from.y) - 2 * margin
  const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI
  const distance = margin + (length * (at - sentAt)) / (arrivesAt - sentAt)
  return (
    <g transform={`translate(${from.x} ${from.y}) rotate(${degrees}) translate(${distance} 5)`}>
      <title>{`${route} ${message.type}: ${summary}`}</title>
      <circle class="target" r={13} />
      <circle class={message.type.endsWith('Response') ? 'response' : ''} r={5.5} />
      <path d="M8 -2.5L11 0L8 2.5Z" />
    </g>
  )
}
