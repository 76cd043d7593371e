/** Places the actors: the store at the top, API servers in the middle, controllers on the left and the rest on the right. */
import type { ActorNode } from '../../../protocol/actors.js'

export const boxHeight = 26

export interface Box {
  readonly area: 'store' | 'hub' | 'left' | 'right'
  /** Of its centre. */
  readonly x: number
  readonly y: number
  readonly width: number
  /** Several if the column has no room for a box each. */
  readonly actors: readonly ActorNode[]
}

export interface Edge {
  readonly from: Box
  readonly to: Box
  readonly rate: number
}

const margin = 14
const storeHeight = 170

function areaOf({ role }: ActorNode): Box['area'] {
  if (role === 'store-replica') return 'store'
  if (role === 'apiserver') return 'hub'
  return role === 'controller' || role === 'scheduler' ? 'left' : 'right'
}

export function placeActors(actors: readonly ActorNode[], selected: string, width: number, height: number): Box[] {
  const inArea = (area: Box['area']) => actors.filter((one) => areaOf(one) === area && (one.state !== 'dormant' || one.name === selected))
  const room = height - storeHeight - margin
  const column = (area: Box['area'], x: number, boxWidth: number): Box[] => {
    const groups = fold(inArea(area), Math.max(3, Math.floor(room / (boxHeight + 5))), selected)
    const step = Math.min(52, room / groups.length)
    return groups.map((group, i) => ({
      area,
      x,
      y: storeHeight + room / 2 + (i - (groups.length - 1) / 2) * step,
      width: boxWidth,
      actors: group,
    }))
  }
  const store = inArea('store').map((actor, i, { length }): Box => {
    const angle = (2 * Math.PI * i) / length
    return { area: 'store', x: width / 2 - 130 * Math.sin(angle), y: 88 - 54 * Math.cos(angle), width: 84, actors: [actor] }
  })
  const side = Math.min(190, width * 0.25)
  return [
    ...store,
    ...column('hub', width / 2, 104),
    ...column('left', margin + side / 2, side),
    ...column('right', width - margin - side / 2, side),
  ]
}

function fold(actors: readonly ActorNode[], slots: number, selected: string): (readonly ActorNode[])[] {
  if (actors.length <= slots) return actors.map((actor) => [actor])
  const own = actors.toSorted((a, b) => Number(b.name === selected) - Number(a.name === selected)).slice(0, slots - 1)
  return [...actors.filter((actor) => own.includes(actor)).map((actor) => [actor]), actors.filter((actor) => !own.includes(actor))]
}

/** One edge for each direction in which messages have been handled. */
export function edgesBetween(boxes: readonly Box[]): Edge[] {
  const boxOf = new Map(boxes.flatMap((box) => box.actors.map(({ name }) => [name, box] as const)))
  return boxes.flatMap((to) => {
    const edges = new Map<Box, Edge>()
    for (const [sender, rate] of to.actors.flatMap(({ inflow = {} }) => Object.entries(inflow))) {
      const from = boxOf.get(sender)
      if (from && from !== to) edges.set(from, { from, to, rate: rate + (edges.get(from)?.rate ?? 0) })
    }
    return [...edges.values()]
  })
}

export function pathOf({ from, to }: Edge): string {
  if (from.area === 'store' && to.area === 'store') return `M${from.x},${from.y} L${to.x},${to.y}`
  const middleY = (from.y + to.y) / 2
  if (from.area === 'store' || to.area === 'store') return `M${from.x},${from.y} C${from.x},${middleY} ${to.x},${middleY} ${to.x},${to.y}`
  const facing = (box: Box, other: Box) => Math.sign(other.x - box.x) || (box.area === 'right' ? -1 : 1)
  const start = from.x + (facing(from, to) * from.width) / 2
  const end = to.x + (facing(to, from) * to.width) / 2
  const bend = from.x === to.x ? start + facing(from, to) * 24 : (start + end) / 2
  return `M${start},${from.y} C${bend},${from.y} ${bend},${to.y} ${end},${to.y}`
}
