/** Stops a node, and then a zone, for long enough that their pods are replaced. */
import { grouped } from '../../../base/lists.js'
import { inject } from '../../../chaos/injection.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { AvailabilityWatch, detectionMs } from '../checks/availability.js'
import { couldBeElsewhere } from '../checks/eligibility.js'
import { type Group, groupsOf, isServing } from '../checks/groups.js'
import { isKind, replicasOf } from '../objects.js'
import { nodeOf } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { runPhase } from './phase.js'
import { restorePlacement } from './restore.js'

export type Scope = 'node' | 'zone'

/** Pods tolerate an unreachable node for five minutes, and one node is tainted every ten seconds. */
const replacementMs = (nodes: number): number => detectionMs + 310_000 + nodes * 10_000

const domainOf = (run: Rehearsal, scope: Scope, node: string): string => (scope === 'node' ? node : (run.pods.nodes.get(node)?.zone ?? ''))

const bothSteps = ['stop-node', 'stop-zone']

/** Whether the loss of a zone would only repeat that of a node. */
function nodesAreZones(run: Rehearsal): boolean {
  const { nodes, steps, takesNoShortcuts } = run.spec
  const zones = new Set(nodes.flatMap(({ name }) => domainOf(run, 'zone', name) || []))
  return !takesNoShortcuts && zones.size === nodes.length && bothSteps.every((step) => steps.includes(step))
}

/** By name, the groups that have all their pods on one node or in one zone, with that place. One pod counts only in a `vital` group. */
export function concentrated(run: Rehearsal, scope: Scope, vital: readonly string[] = []): Map<string, string> {
  const found = groupsOf(run).flatMap(({ object, members }) => {
    const [only, ...others] = new Set(members.map((pod) => domainOf(run, scope, nodeOf(pod))))
    return only && others.length === 0 && (members.length > 1 || vital.includes(describeObject(object)))
      ? [[describeObject(object), only] as const]
      : []
  })
  return new Map(found)
}

/** The groups that the manifests do not confine to one place. Another seed may spread them. */
function togetherByChance(run: Rehearsal, scope: Scope): string[] {
  const places = concentrated(run, scope)
  return groupsOf(run).flatMap(({ object, members }) => {
    const place = places.get(describeObject(object))
    return place && couldBeElsewhere(run, members, (node) => domainOf(run, scope, node) !== place) ? describeObject(object) : []
  })
}

/** `atFirst` is the result of concentrated() after the installation. `vital` names the Services that must not lose even their only pod. */
export async function lose(run: Rehearsal, scope: Scope, atFirst: ReadonlyMap<string, string>, vital: readonly string[]): Promise<void> {
  const { ledger, spec } = run
  if (!spec.steps.includes(`stop-${scope}`)) return
  const domains = grouped(
    spec.nodes.map(({ name }) => name),
    (node) => domainOf(run, scope, node),
  )
  domains.delete('')
  if (domains.size < 2) return void ledger.skipped.add(`the loss of a ${scope}: the cluster has fewer than two`)
  if (scope === 'zone' && nodesAreZones(run)) return ledger.assumed.add('Each zone has one node, so stopping a node also stops a zone')
  await run.stopAutoscaling()
  await restorePlacement(run, `stop-${scope}`)
  const load = grouped(run.pods.present().filter(isServing), (pod) => domainOf(run, scope, nodeOf(pod)))
  const [busiest = ''] = [...domains.keys()].sort((a, b) => (load.get(b)?.length ?? 0) - (load.get(a)?.length ?? 0))
  const critical = [...concentrated(run, scope, vital)].flatMap(([name, domain]) =>
    (atFirst.has(name) || vital.includes(name)) && domain !== busiest ? domain : [],
  )
  const byChance = togetherByChance(run, scope)
  const excuseOf = ({ object }: Group): string | undefined => {
    if (!atFirst.has(describeObject(object))) return 'They were spread when they were installed, and earlier steps moved them together.'
    return byChance.includes(describeObject(object)) ? `They could also use another ${scope}, but nothing keeps them apart.` : undefined
  }
  for (const domain of [...new Set(critical), busiest]) {
    const watch = new AvailabilityWatch(run, scope)
    const phase = { step: `stop-${scope}`, title: `stop ${domain}`, occasion: `when a ${scope} stops`, mayPreempt: () => true }
    await runPhase(run, phase, () => stop(run, scope, domain, domains.get(domain) ?? [], domain === busiest))
    await watch.finish(excuseOf)
    // A short stop moves the pods that tolerate it for only a few seconds.
    if (domain !== busiest) await restorePlacement(run, phase.step)
  }
}

async function stop(run: Rehearsal, scope: Scope, domain: string, nodes: readonly string[], isLong: boolean): Promise<void> {
  const { ledger, pods, sim } = run
  const step = `stop-${scope}`
  ledger.act(scope === 'node' ? `${domain} stops` : `All nodes of ${domain} stop`)
  const injection = await inject(sim.faultTarget, { type: 'node-stop', nodes, mode: 'all' }, { id: step, random: sim.context.random })
  for (const node of injection.actors) pods.setStopped(node, true)
  const down = pods.present().filter(({ state }) => state === 'down').length
  for (const one of nodesAreZones(run) ? bothSteps : [step]) ledger.hit(one, down)
  await run.sleep(isLong ? replacementMs(nodes.length) : detectionMs + 5_000)
  if (isLong) noteWaiting(run, scope)
  await injection.heal()
  for (const node of injection.actors) pods.setStopped(node, false)
}

function noteWaiting(run: Rehearsal, scope: Scope): void {
  for (const object of run.workloads().filter((one) => isKind(one, 'apps/Deployment', 'apps/StatefulSet'))) {
    const name = describeObject(object)
    const running = run.pods
      .present(name)
      .filter((one) => one.state === 'ready' || (one.state === 'starting' && !run.disks.isWaiting(one))).length
    if (running === 0 || running >= replicasOf(object)) continue
    run.ledger.add({
      rule: 'waits-for-node',
      isNote: true,
      object,
      field: ['spec', 'replicas'],
      message: `${name} has ${running} of ${replicasOf(object)} pods while a ${scope} is stopped.`,
      remedy:
        object.kind === 'StatefulSet'
          ? 'A StatefulSet replaces a pod only when its node is back, deleted or tainted out-of-service.'
          : 'If that is too few, keep a spare node that the pods can use.',
    })
  }
}
