/** The replicas on a circle, with the messages between them. */
import type { Replica } from '../../../protocol/raft.js'
import { arePartitioned } from '../actors/model.js'
import { identityOf, roleOf, roleTones } from './model.js'

interface Placed extends Replica {
  readonly x: number
  readonly y: number
}

const radius = 46

export function Ring({ replicas }: { replicas: readonly Replica[] }) {
  const spread = replicas.length === 1 ? 0 : 85 + replicas.length * 10
  const placed = replicas.map((replica, i): Placed => {
    const angle = (2 * Math.PI * i) / replicas.length
    return { ...replica, x: -1.4 * spread * Math.sin(angle), y: -spread * Math.cos(angle) }
  })
  const height = Math.max(300, Math.max(...placed.map(({ y }) => y)) + spread + 3 * radius)
  const middle = (Math.max(...placed.map(({ y }) => y)) - spread) / 2
  return (
    <svg
      class="raft-ring fill"
      viewBox={`${-0.75 * height} ${middle - height / 2} ${1.5 * height} ${height}`}
      role="img"
      aria-label="Replicas and their messages"
    >
      {placed.flatMap((from) => placed.map((to) => from !== to && <Link key={from.name + to.name} from={from} to={to} />))}
      {placed.map((replica) => (
        <g key={replica.name} class={roleTones[roleOf(replica)]} transform={`translate(${replica.x} ${replica.y})`}>
          <circle r={radius} />
          <text y="-10" class="name">
            {replica.name}
          </text>
          <text y="6">{roleOf(replica)}</text>
          <text y="21">{replica.status && `term ${replica.status.term}`}</text>
        </g>
      ))}
    </svg>
  )
}

/** The two directions bend to opposite sides. */
function Link({ from, to }: { from: Placed; to: Placed }) {
  const d = `M${from.x},${from.y} Q${(from.x + to.x) / 2 + (to.y - from.y) * 0.08},${(from.y + to.y) / 2 - (to.x - from.x) * 0.08} ${to.x},${to.y}`
  if (arePartitioned(identityOf(from), identityOf(to))) return <path class="wire cut" d={d} />
  const rate = from.responds && to.responds ? (to.inflow[from.name] ?? 0) : 0
  return (
    <g class={roleTones[roleOf(from)]}>
      <path class="wire" d={d} />
      {rate > 0 && <path class="flow" d={d} stroke-width={3 + Math.log10(1 + rate)} />}
    </g>
  )
}
