/** The topology spread constraints that keep a pod Pending, or that a workload's pods exceed. */
import type { NodeView } from '../../api/scheduling/node-info.js'
import { type PodInfo, podInfoOf } from '../../api/scheduling/pod-info.js'
import { constraint, countSpreads, hasRoom, least, type Spread } from '../../api/scheduling/spread.js'
import type { Deployment } from '../../api/types/apps-v1.js'
import { core, type Finding, isActive, listed, named, type Rule, selectedPods } from './inquiry.js'
import { closeAll, type Layout, layoutOf, type Obstacle } from './layout.js'

/** `open` has the nodes that the pod selects and tolerates. */
export function spreadObstacles(pod: PodInfo, { nodes, scope }: Layout, open: readonly NodeView[]): Obstacle[] {
  if (scope === 'none') return []
  const object = named(core('Pod'), pod.pod)
  const obstacles = spreadsOf(pod, nodes, 'DoNotSchedule').map((spread): Obstacle => {
    const { key } = spread.constraint
    const closes = ({ labels }: NodeView): boolean => labels[key] === undefined || !hasRoom(spread, pod, labels[key])
    const allowed = listed([...spread.pods.keys()].filter((domain) => hasRoom(spread, pod, domain)))
    const unlabelled = listed(open.filter(({ labels }) => labels[key] === undefined).map(({ name }) => name))
    const message = `must keep ${describe(spread)}, which allows ${allowed ? `only ${allowed}` : 'no domain'}${unlabelled && `. The label is missing from ${unlabelled}`}`
    return { finding: { object, reason: 'TopologySpread', message }, closed: open.filter(closes) }
  })
  if (!closeAll(obstacles, open) || obstacles.some((one) => closeAll([one], open))) return obstacles
  const message = 'has spread constraints that conflict: each allows an available node, but no such node meets them all'
  const blockers = obstacles.filter(({ closed }) => closed.length > 0).map(({ finding }) => finding)
  return [{ finding: { object, reason: 'SpreadConflict', message, blockers }, closed: open }]
}

/** For any workload with a selector. Its newest pod has the current constraints, and the values for their matchLabelKeys. */
export const skewRule: Rule<Deployment> = async (inquiry, { spec }, object) => {
  if (!spec?.template.spec?.topologySpreadConstraints?.length) return []
  const newest = (await selectedPods(inquiry, object.namespace, spec.selector))
    .filter(isActive)
    .sort((a, b) => Date.parse(a.metadata.creationTimestamp ?? '') - Date.parse(b.metadata.creationTimestamp ?? ''))
    .at(-1)
  const layout = newest && (await layoutOf(inquiry, object.namespace))
  if (!newest || !layout) return []
  return Object.entries(excuses).flatMap(([action, excuse]) =>
    spreadsOf(podInfoOf(newest), layout.nodes, action).flatMap((spread): Finding[] => {
      const skew = Math.max(0, ...spread.pods.values()) - least(spread)
      if (skew <= spread.constraint.maxSkew) return []
      return [{ object, reason: 'Skewed', message: `has a skew of ${skew}, above its ${describe(spread)}: ${excuse}` }]
    }),
  )
}

const excuses = {
  DoNotSchedule: 'the constraint is checked only when a pod is scheduled, and nothing moves running pods',
  ScheduleAnyway: 'ScheduleAnyway makes the constraint only a preference',
}

function spreadsOf(pod: PodInfo, nodes: readonly NodeView[], action: string): Spread[] {
  const own = pod.pod.spec?.topologySpreadConstraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === action) ?? []
  const constraints = own.map((one) => constraint(one, pod.labels))
  return countSpreads(constraints, pod, nodes)
}

/** Of many domains, the fullest and the emptiest are shown. */
function describe({ constraint: { key, maxSkew, minDomains }, pods }: Spread): string {
  const counts = [...pods].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1)).map((pair) => pair.join('='))
  if (counts.length > 7) counts.splice(3, counts.length - 6, '…')
  const few = pods.size < minDomains ? `; fewer domains than minDomains ${minDomains}` : ''
  return `maxSkew ${maxSkew} over ${key}${pods.size > 0 ? ` (pods: ${counts.join(', ')}${few})` : ''}`
}
