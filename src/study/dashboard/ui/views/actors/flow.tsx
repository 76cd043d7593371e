import { useRef } from 'preact/hooks'
import type { ActorNode } from '../../../protocol/actors.js'
import { hrefWith } from '../../lib/router.js'
import { useSize } from '../../lib/size.js'
import { type Box, boxHeight, type Edge, edgesBetween, pathOf, placeActors } from './flow-layout.js'
import { arePartitioned, statusOf } from './model.js'

const soleActor = ({ actors }: Box): ActorNode | undefined => (actors.length === 1 ? actors[0] : undefined)
const keyOf = (box: Box): string => soleActor(box)?.name ?? `/${box.area}`

export function MessageFlow({ actors, selected }: { actors: readonly ActorNode[]; selected: string }) {
  const ref = useRef<HTMLDivElement>(null)
  const { width, height } = useSize(ref)
  const boxes = width > 0 ? placeActors(actors, selected, width, height) : []
  return (
    <div ref={ref} class="flow-map fill">
      <svg width={width} height={height} aria-hidden="true">
        {edgesBetween(boxes).map((edge) => (
          <Link key={`${keyOf(edge.from)} ${keyOf(edge.to)}`} edge={edge} selected={selected} />
        ))}
      </svg>
      {boxes.map((box) => (
        <ActorBox key={keyOf(box)} box={box} selected={selected} />
      ))}
    </div>
  )
}

function Link({ edge, selected }: { edge: Edge; selected: string }) {
  const from = soleActor(edge.from)
  const to = soleActor(edge.to)
  if (from && to && arePartitioned(from, to)) return <path class="wire cut" d={pathOf(edge)} />
  return (
    <g class={from?.name === selected || to?.name === selected ? 'accent' : 'neutral'}>
      <path class="wire" d={pathOf(edge)} />
      {edge.rate > 0 && <path class="flow" d={pathOf(edge)} stroke-width={2.5 + Math.log10(1 + edge.rate)} />}
    </g>
  )
}

/** The tree offers the same links to the keyboard. */
function ActorBox({ box, selected }: { box: Box; selected: string }) {
  const actor = soleActor(box)
  const style = { left: `${box.x}px`, top: `${box.y}px`, width: `${box.width}px`, height: `${boxHeight}px` }
  if (!actor)
    return (
      <span class="flow-box muted" style={style}>
        {box.actors.length} more
      </span>
    )
  const { label, tone } = statusOf(actor)
  return (
    <a
      class={`flow-box ${tone}`}
      style={style}
      tabIndex={-1}
      href={hrefWith({ actor: actor.name })}
      title={`${actor.name}: ${label}`}
      aria-current={actor.name === selected}
    >
      <span class={`dot ${tone}`} />
      <span class="clip">{actor.name.replace(/-controller$/, '')}</span>
      {actor.isLeader && <span class="badge accent">leader</span>}
    </a>
  )
}
