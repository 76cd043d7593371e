/**
 * Draws Raft servers in a circle, with the messages between them. The Raft page and the Raft labs both use it. They also list the same
 * facts as text.
 */
import type { ComponentChildren } from 'preact'
import { shorten } from '../../../../kernel/trace/value.js'
import type { ServerView } from '../../../playground/demos/raft/view.js'
import { roles } from './raft-tones.js'
import './raft-ring.css'

export interface RingServer extends Partial<Pick<ServerView, 'timer' | 'votes'>> {
  readonly name: string
  /** Determines the server's colour. Undefined if the role is not known. */
  readonly role: ServerView['role'] | undefined
  readonly term: number | undefined
  readonly isCutOff: boolean
  /** The lines of text beside the server. */
  readonly labels: readonly string[]
}

interface Route {
  readonly from: string
  readonly to: string
}

export interface RingPacket extends Route {
  readonly id: number
  /** From 0 at the sender to 1 at the receiver. */
  readonly progress: number
  readonly tone: string
  readonly isHollow: boolean
  readonly title: string
}

/** A message that has just arrived, or was lost halfway. */
export interface RingArrow extends Route {
  readonly isLost: boolean
}

interface Props {
  servers: readonly RingServer[]
  /** The names of the clients. At most three are drawn. */
  clients?: readonly string[]
  /** The servers and clients that are involved in a violation. */
  marked?: readonly string[]
  isCut(one: string, other: string): boolean
  packets: readonly RingPacket[]
  arrows?: readonly RingArrow[]
  selected?: number | undefined
  onSelect?(id: number): void
  /** The legend. */
  children: ComponentChildren
}

/** The position of a server or client. `margin` is the distance from its centre at which messages start and end. */
interface Place {
  readonly x: number
  readonly y: number
  readonly margin: number
}

const radius = 28
const timerRadius = radius + 5
const lineHeight = 14
/** The positions of the clients, in the space that the circle of servers leaves free. */
const clientPlaces: readonly Place[] = [
  { x: -215, y: -124, margin: 24 },
  { x: 215, y: -124, margin: 24 },
  { x: 0, y: 128, margin: 24 },
]

function placeOf(index: number, count: number): Place {
  const angle = (2 * Math.PI * index) / count
  return { x: 150 * Math.sin(angle), y: (count > 3 ? 7 : 24) - 112 * Math.cos(angle), margin: timerRadius + 9 }
}

export function Ring({ servers, clients = [], marked = [], isCut, packets, arrows = [], selected, onSelect, children }: Props) {
  const places = new Map([
    ...servers.map(({ name }, i) => [name, placeOf(i, servers.length)] as const),
    ...clients.map((name, i) => [name, clientPlaces[i]] as const),
  ])
  const place = (name: string): Place => places.get(name) as Place
  const isDrawn = ({ from, to }: Route): boolean => from !== to && places.get(from) !== undefined && places.get(to) !== undefined
  const links = servers.flatMap(({ name: from }, i) => servers.slice(i + 1).map(({ name: to }) => ({ from, to })))
  return (
    <div class="raft-ring fill">
      <svg class="fill" viewBox="-272 -144 544 288" role="img" aria-label="The servers and the messages between them">
        {links.map(({ from, to }) => (
          <path
            key={`${from} ${to}`}
            class={isCut(from, to) ? 'link cut' : 'link'}
            d={`M${place(from).x} ${place(from).y}L${place(to).x} ${place(to).y}`}
          />
        ))}
        {arrows.filter(isDrawn).map(({ from, to, isLost }, i) => (
          <Arrow key={i} from={place(from)} to={place(to)} isLost={isLost} />
        ))}
        {servers.map((server) => (
          <Server key={server.name} server={server} place={place(server.name)} isMarked={marked.includes(server.name)} />
        ))}
        {clients.slice(0, clientPlaces.length).map((name) => (
          <g
            key={name}
            class="client neutral"
            data-marked={marked.includes(name)}
            transform={`translate(${place(name).x} ${place(name).y})`}
          >
            <rect x={-17} y={-12} width={34} height={24} rx={6} />
            <text y={4}>{name}</text>
          </g>
        ))}
        {packets.filter(isDrawn).map((packet) => (
          <g
            key={packet.id}
            class={`packet ${packet.tone}`}
            data-selected={packet.id === selected}
            onPointerDown={() => onSelect?.(packet.id)}
          >
            <Packet packet={packet} from={place(packet.from)} to={place(packet.to)} />
          </g>
        ))}
      </svg>
      <small class="legend muted">{children}</small>
    </div>
  )
}

function Server({ server, place: { x, y }, isMarked }: { server: RingServer; place: Place; isMarked: boolean }) {
  const { name, role, term, timer, votes = [], isCutOff, labels } = server
  const side = x < 0 ? -1 : 1
  const textX = side * (timerRadius + 8)
  const lines = [...(isCutOff ? ['cut off'] : []), ...labels]
  const top = 4 - (lineHeight * (lines.length - (votes.length > 0 ? 0 : 1))) / 2
  const termText = `term ${term}`
  return (
    <g class={`server ${role ?? ''} ${role ? roles[role].tone : 'neutral'}`} data-marked={isMarked} transform={`translate(${x} ${y})`}>
      {isMarked && <circle class="mark" r={timerRadius} />}
      <circle class="body" r={radius} />
      {timer && role !== 'leader' && (
        <circle class="timer" r={timerRadius} pathLength={timer.longestMs} stroke-dasharray={`${timer.leftMs} ${timer.longestMs}`} />
      )}
      <text class="name" y={term === undefined ? 5 : -2}>
        {name}
      </text>
      {term !== undefined && (
        <text class="term" y={13} font-size={termText.length > 7 ? 10 : undefined}>
          {termText.length > 8 ? shorten(String(term), 6) : termText}
        </text>
      )}
      {lines.map((line, i) => (
        <text
          key={line}
          class={isCutOff && i === 0 ? 'bad' : ''}
          text-anchor={side < 0 ? 'end' : 'start'}
          x={textX}
          y={top + lineHeight * i}
        >
          {line}
        </text>
      ))}
      {votes.map((vote, i) => (
        <text
          key={i}
          class={`vote ${vote ? 'ok' : vote === false ? 'bad' : 'neutral'}`}
          x={textX + 12 * (i + 0.5 - (side < 0 ? votes.length : 0))}
          y={top + lineHeight * lines.length}
        >
          {vote ? '✓' : vote === false ? '✕' : '·'}
        </text>
      ))}
    </g>
  )
}

/** Returns an SVG transform whose x axis runs from the sender's margin to the receiver's margin, and the distance between the two. */
function laneOf(from: Place, to: Place): { transform: string; length: number } {
  const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI
  return {
    transform: `translate(${from.x} ${from.y}) rotate(${degrees}) translate(${from.margin} 0)`,
    length: Math.hypot(to.x - from.x, to.y - from.y) - from.margin - to.margin,
  }
}

/** A message in flight. It is drawn to the right of its link, so that messages in opposite directions do not overlap. */
function Packet({ packet: { progress, title, isHollow }, from, to }: { packet: RingPacket; from: Place; to: Place }) {
  const { transform, length } = laneOf(from, to)
  return (
    <g transform={`${transform} translate(${length * progress} 7)`}>
      <title>{title}</title>
      <circle class="target" r={13} />
      <circle class={isHollow ? 'hollow' : ''} r={5.5} />
      <path d="M8 -2.5L11 0L8 2.5Z" />
    </g>
  )
}

function Arrow({ from, to, isLost }: { from: Place; to: Place; isLost: boolean }) {
  const { transform, length } = laneOf(from, to)
  const d = isLost ? `M-6 0H${length / 2}m-5 -5l10 10m0 -10l-10 10` : `M-6 0H${length + 5}m-9 -5l9 5l-9 5`
  return <path class={isLost ? 'arrow lost' : 'arrow'} transform={transform} d={d} />
}
