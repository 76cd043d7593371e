/** The nodes with their pods, and the other objects under their owners. */
import { Badge, Card, Empty } from '../../dashboard/ui/components/basics.js'
import { keyOf, type ObjectRef } from '../../playground/actions.js'
import { limits } from '../../playground/limits.js'
import type { PodView, View, WorkloadView } from '../../playground/view.js'
import { act, select } from './connection.js'

interface Props {
  view: View
  selected: ObjectRef | undefined
}

export const labelOf = ({ namespace, name }: ObjectRef): string => (namespace && namespace !== 'default' ? `${namespace}/${name}` : name)

const isSame = (a: ObjectRef, b: ObjectRef | undefined): boolean => b !== undefined && keyOf(a) === keyOf(b)

export function Nodes({ view: { nodes, pods, actors }, selected }: Props) {
  const homeless = pods.filter(({ node }) => !nodes.some(({ ref }) => ref.name === node))
  const list = (some: readonly PodView[]) => some.map((pod) => <Pod key={keyOf(pod.ref)} pod={pod} selected={selected} />)
  return (
    <section class="cluster-nodes" aria-label="Nodes">
      {nodes.map(({ ref, status }) => {
        const own = pods.filter(({ node }) => node === ref.name)
        const isSilent = actors.some(({ name, isUp }) => name === `kubelet-${ref.name}` && !isUp)
        return (
          <section key={ref.name} class="card" aria-label={ref.name}>
            <button type="button" class="cluster-node" aria-current={isSame(ref, selected)} onClick={() => select(ref)}>
              <strong class="clip">
                {ref.name} {own.length > 3 && <small class="muted">{own.length} pods</small>}
              </strong>
              <Badge tone={status.tone}>{status.text}</Badge>
            </button>
            {isSilent && <p class="cluster-silent bad">Its kubelet is down</p>}
            <div class="scroll">{own.length > 0 ? list(own) : <p class="cluster-none">No pods</p>}</div>
          </section>
        )
      })}
      {homeless.length > 0 && (
        <section class="card cluster-unscheduled" aria-label="On no node">
          <strong class="cluster-node">On no node</strong>
          <div class="scroll">{list(homeless)}</div>
        </section>
      )}
    </section>
  )
}

function Pod({ pod: { ref, status, image, restarts }, selected }: { pod: PodView; selected: ObjectRef | undefined }) {
  return (
    <button
      type="button"
      class={`cluster-pod ${status.tone}`}
      title={ref.name}
      aria-current={isSame(ref, selected)}
      onClick={() => select(ref)}
    >
      {/* The end of a name is what tells replicas apart, so a long one is cut in the middle. */}
      <span class="name">
        <span class="clip">{labelOf(ref).slice(0, -6)}</span>
        {labelOf(ref).slice(-6)}
      </span>
      <small class="clip">
        <b>{status.text}</b> {restarts > 0 ? `${restarts} restart${restarts > 1 ? 's' : ''}` : image}
      </small>
    </button>
  )
}

export function Workloads({ view: { workloads }, selected }: Props) {
  return (
    <Card title="Objects" class="cluster-objects">
      {workloads.length === 0 && <Empty title="Nothing here yet">Apply some YAML.</Empty>}
      {workloads.length > 0 && (
        <ul class="scroll">
          {workloads.map((one) => (
            <Workload key={keyOf(one.ref)} workload={one} isSelected={isSame(one.ref, selected)} />
          ))}
        </ul>
      )}
    </Card>
  )
}

function Workload({ workload: { ref, status, depth, replicas }, isSelected }: { workload: WorkloadView; isSelected: boolean }) {
  const scale = (label: string, sign: string, to: number) => (
    <button
      type="button"
      class="small"
      title={`Scale ${ref.name} ${label}`}
      aria-label={`Scale ${ref.name} ${label}`}
      disabled={to < 0 || to > limits.objects}
      onClick={() => act({ type: 'scale', object: ref, replicas: to })}
    >
      {sign}
    </button>
  )
  return (
    <li aria-current={isSelected}>
      <button
        type="button"
        class="plain clip"
        style={{ marginLeft: `${Math.min(depth, 4) * 14}px` }}
        title={ref.name}
        onClick={() => select(ref)}
      >
        <span class="muted">{ref.kind}</span> {labelOf(ref)}
      </button>
      {replicas !== undefined && depth === 0 && [scale('down', '−', replicas - 1), scale('up', '+', replicas + 1)]}
      {status.text && <Badge tone={status.tone}>{status.text}</Badge>}
    </li>
  )
}
