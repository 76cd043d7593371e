import { matchesActor } from '../../../../../kernel/faults.js'
import type { ActorNode, ActorsApi } from '../../../protocol/actors.js'
import type { Tone } from '../../components/basics.js'
import { apiClient } from '../../lib/api.js'
import { summary } from '../../lib/cluster.js'

export const actorsApi = apiClient<ActorsApi>('actors')

export type Identity = Pick<ActorNode, 'name' | 'role'>

const matches = (globs: readonly string[], { name, role = '' }: Identity): boolean => matchesActor(globs, { name, role })

/** When a partition cuts one actor off from many, only that one counts as its target. */
export function faultsOn(actor: Identity) {
  return (summary.value?.faults ?? []).filter(({ fault, actors }) => {
    if (fault.type !== 'partition') return actors.includes(actor.name)
    return matches(fault.a, actor) || (fault.b.length <= fault.a.length && matches(fault.b, actor))
  })
}

export function arePartitioned(one: Identity, other: Identity): boolean {
  return (summary.value?.faults ?? []).some(
    ({ fault }) =>
      fault.type === 'partition' &&
      ((matches(fault.a, one) && matches(fault.b, other)) || (matches(fault.b, one) && matches(fault.a, other))),
  )
}

export function faultLabel(actor: Identity): string | undefined {
  const { faults = [], inForce = [] } = summary.value ?? {}
  const ofPlan = inForce.find(({ id, targets }) => targets.includes(actor.name) && !faults.some((one) => one.id === id))
  const type = faultsOn(actor)[0]?.fault.type ?? ofPlan?.type
  return type === 'pause' ? 'paused' : type === 'partition' ? 'partitioned' : type
}

export function statusOf(actor: ActorNode): { label: string; tone: Tone } {
  const { state, problems } = actor
  if (state === 'dormant' || state === 'stopped') return { label: state, tone: 'neutral' }
  if (state !== 'running') return { label: state, tone: ['starting', 'waiting', 'stopping'].includes(state) ? 'warn' : 'bad' }
  const trouble = faultLabel(actor) ?? (problems && 'has problems')
  return trouble ? { label: trouble, tone: 'warn' } : { label: state, tone: 'ok' }
}
