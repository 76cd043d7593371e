import { useState } from 'preact/hooks'
import { type ActorNode, actorsIn } from '../../../protocol/actors.js'
import { Badge, Card, Empty } from '../../components/basics.js'
import { Filter } from '../../components/filter.js'
import { List } from '../../components/list.js'
import { matcher, mebibytes, percent, plural } from '../../lib/format.js'
import { setParams, useRoute } from '../../lib/router.js'
import { statusOf } from './model.js'

interface Line {
  readonly node: ActorNode
  readonly depth: number
  readonly isOpen: boolean
}

/** Dormant siblings become one group, which starts closed. */
function grouped({ name, state, children }: ActorNode, selected: string): readonly ActorNode[] {
  const dormant = children.filter((child) => child.state === 'dormant' && child.name !== selected)
  if (state === 'dormant' || dormant.length < 3) return children
  return [
    ...children.filter((child) => !dormant.includes(child)),
    { name: `${name}/dormant`, state: 'dormant', restarts: 0, children: dormant },
  ]
}

export function SupervisionTree({ root, selected }: { root: ActorNode; selected: string }) {
  const { q } = useRoute().params
  const [toggled, setToggled] = useState<Readonly<Record<string, boolean>>>({})
  const matches = matcher(q)
  const linesOf = (node: ActorNode, depth: number): Line[] => {
    if (!actorsIn(node).some(({ name, state, isLeader }) => matches(`${name} ${state} ${isLeader ? 'leader' : ''}`))) return []
    const isOpen = Boolean(q) || (toggled[node.name] ?? node.state !== 'dormant')
    const children = q ? node.children : isOpen ? grouped(node, selected) : []
    return [{ node, depth, isOpen }, ...children.flatMap((child) => linesOf(child, depth + 1))]
  }
  const lines = linesOf(root, 0)
  const open = ({ node, isOpen }: Line) =>
    node.role === undefined ? setToggled({ ...toggled, [node.name]: !isOpen }) : setParams({ actor: node.name })
  const header = (
    <>
      <span>Name</span>
      <span class="number">CPU</span>
      <span class="number">Heap</span>
    </>
  )
  return (
    <Card title="Supervision tree" tools={<Filter label="Filter actors" />}>
      {lines.length === 0 ? (
        <Empty title="No actor matches" />
      ) : (
        <List
          label="Actors"
          items={lines}
          columns="minmax(160px, 1fr) 36px 52px"
          header={header}
          selected={selected}
          keyOf={({ node }) => (node.role === undefined ? `/${node.name}` : node.name)}
          onOpen={open}
        >
          {(line) => <TreeRow {...line} />}
        </List>
      )}
    </Card>
  )
}

function TreeRow({ node, depth, isOpen }: Line) {
  const { name, role, state, restarts, isLeader, sample, children } = node
  const { label, tone } = statusOf(node)
  if (role === undefined)
    return (
      <span class="tree-name muted" style={{ '--depth': depth }}>
        <span class={isOpen ? 'chevron open' : 'chevron'} role="img" aria-label={isOpen ? 'Expanded' : 'Collapsed'} />
        <span class="clip">{state === 'dormant' ? `${children.length} dormant` : name}</span>
        {state === 'degraded' && <span class="badge bad">degraded</span>}
      </span>
    )
  return (
    <>
      <span class="tree-name" style={{ '--depth': depth }}>
        <span class={`dot ${tone}`} />
        <span class="clip" title={name}>
          {name}
        </span>
        {isLeader && <Badge tone="accent">leader</Badge>}
        {restarts > 0 && (
          <span class="badge warn" title={plural(restarts, 'restart')}>
            ↻ {restarts}
          </span>
        )}
      </span>
      {tone === 'ok' ? (
        <>
          <span class="number muted">{percent(sample?.load ?? 0)}</span>
          <span class="number muted">{mebibytes(sample?.heapBytes ?? 0)}</span>
        </>
      ) : (
        <span class={`tree-state number toned ${tone}`}>{label}</span>
      )}
    </>
  )
}
