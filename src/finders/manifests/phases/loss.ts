/**
 * The steps `stop-node` and `stop-zone`. A domain is one node or one zone, depending on the step. A group is the set of pods of a Service,
 * a disruption budget or a workload.
 *
 * Stopping every domain would take too long. The domain with the most pods is stopped until its pods have been replaced. Another domain is
 * stopped only if it has all the pods of a group, and only until the API shows the outage.
 */
import { grouped } from '../../../base/lists.js'
import { inject } from '../../../faults/injection.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { isKind, replicasOf } from '../objects.js'
import { nodeOf } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { AvailabilityWatch, detectionMs } from '../rules/availability.js'
import { couldBeElsewhere } from '../rules/eligibility.js'
import { type Group, groupsOf, isServing } from '../rules/groups.js'
import { runPhase } from './phase.js'
import { restorePlacement } from './restore.js'

export type Scope = 'node' | 'zone'

/** Pods tolerate an unreachable node for this long by default. */
const tolerationMs = 300_000
/** The node lifecycle controller taints one node in each such interval. */
const taintIntervalMs = 10_000
/** The length of a short stop, which lasts just long enough for the API to show that the node is down. */
const shortStopMs = detectionMs + 5_000

/** The time until the pods of this many stopped nodes have been evicted, with one interval to spare. */
const replacementMs = (nodes: number): number => detectionMs + tolerationMs + (nodes + 1) * taintIntervalMs

const domainOf = (run: Rehearsal, scope: Scope, node: string): string => (scope === 'node' ? node : (run.pods.nodes.get(node)?.zone ?? ''))

const bothSteps = ['stop-node', 'stop-zone']

/** Whether `stop-zone` can be skipped, because each zone has a single node and `stop-node` runs too. */
function nodesAreZones(run: Rehearsal): boolean {
  const { nodes, steps, takesNoShortcuts } = run.spec
  const zones = new Set(nodes.flatMap(({ name }) => domainOf(run, 'zone', name) || []))
  return !takesNoShortcuts && zones.size === nodes.length && bothSteps.every((step) => steps.includes(step))
}

/**
 * Finds the groups that have all their pods in one domain, and returns entries such as 'Service default/web' => 'node-2'. A group with a
 * single pod is included only if `vital` names it.
 */
export function concentrated(run: Rehearsal, scope: Scope, vital: readonly string[] = []): Map<string, string> {
  const found = new Map<string, string>()
  for (const { object, members } of groupsOf(run)) {
    const name = describeObject(object)
    if (members.length === 1 && !vital.includes(name)) continue
    const [domain, ...others] = new Set(members.map((pod) => domainOf(run, scope, nodeOf(pod))))
    if (domain && others.length === 0) found.set(name, domain)
  }
  return found
}

/** Returns the groups whose pods are all in one domain although they could run in another. Another seed may spread them. */
function togetherByAccident(run: Rehearsal, scope: Scope): string[] {
  const places = concentrated(run, scope)
  return groupsOf(run).flatMap(({ object, members }) => {
    const place = places.get(describeObject(object))
    return place && couldBeElsewhere(run, members, (node) => domainOf(run, scope, node) !== place) ? describeObject(object) : []
  })
}

/** Returns the domain with the most ready pods. */
function busiestOf(run: Rehearsal, scope: Scope, domains: readonly string[]): string {
  const podsByDomain = grouped(run.pods.present().filter(isServing), (pod) => domainOf(run, scope, nodeOf(pod)))
  const podsIn = (domain: string): number => podsByDomain.get(domain)?.length ?? 0
  return domains.toSorted((a, b) => podsIn(b) - podsIn(a))[0] ?? ''
}

/**
 * Runs the step for nodes or for zones. `atFirst` is the result of concentrated() after the installation. `vital` names the Services of
 * webhooks. The domain of such a Service is stopped even if the Service has only one pod.
 */
export async function lose(run: Rehearsal, scope: Scope, atFirst: ReadonlyMap<string, string>, vital: readonly string[]): Promise<void> {
  const { ledger, spec } = run
  if (!spec.steps.includes(`stop-${scope}`)) return
  const domains = grouped(
    spec.nodes.map(({ name }) => name),
    (node) => domainOf(run, scope, node),
  )
  // Nodes without a zone label belong to no zone.
  domains.delete('')
  if (domains.size < 2) {
    ledger.skipped.add(`the loss of a ${scope}: the cluster has fewer than two`)
    return
  }
  if (scope === 'zone' && nodesAreZones(run))
    return ledger.assumed.assume('one-node-zone', 'Each zone has one node, so stopping a node also stops a zone')
  await run.stopAutoscaling()
  await restorePlacement(run, `stop-${scope}`)

  const busiest = busiestOf(run, scope, [...domains.keys()])
  const atRisk = [...concentrated(run, scope, vital)].filter(([name]) => atFirst.has(name) || vital.includes(name))
  const stoppedBriefly = new Set(atRisk.map(([, domain]) => domain).filter((domain) => domain !== busiest))
  const accidental = togetherByAccident(run, scope)
  const excuseOf = ({ object }: Group): string | undefined => {
    if (!atFirst.has(describeObject(object))) return 'They were spread when they were installed, and earlier steps moved them together.'
    return accidental.includes(describeObject(object)) ? `They could also use another ${scope}, but nothing keeps them apart.` : undefined
  }
  for (const domain of [...stoppedBriefly, busiest]) {
    const watch = new AvailabilityWatch(run, scope)
    const phase = { step: `stop-${scope}`, title: `stop ${domain}`, occasion: `when a ${scope} stops`, mayPreempt: () => true }
    await runPhase(run, phase, () => stop(run, scope, domain, domains.get(domain) ?? [], domain === busiest))
    await watch.finish(excuseOf)
    // Even a short stop evicts the pods whose tolerationSeconds is small, so they are moved back before the next stop.
    if (domain !== busiest) await restorePlacement(run, phase.step)
  }
}

/** Stops the nodes of a domain and starts them again. A long stop lasts until their pods have been evicted. */
async function stop(run: Rehearsal, scope: Scope, domain: string, nodes: readonly string[], isLong: boolean): Promise<void> {
  const { ledger, pods, sim } = run
  const step = `stop-${scope}`
  ledger.act(scope === 'node' ? `${domain} stops` : `All nodes of ${domain} stop`)
  const injection = await inject(sim.faultTarget, { type: 'node-stop', nodes, mode: 'all' }, { id: step, random: sim.context.random })
  for (const node of injection.actors) pods.setStopped(node, true)
  const down = pods.present().filter(({ state }) => state === 'down').length
  for (const one of nodesAreZones(run) ? bothSteps : [step]) ledger.hit(one, down)
  await run.sleep(isLong ? replacementMs(nodes.length) : shortStopMs)
  if (isLong) noteWaiting(run, scope)
  await injection.heal()
  for (const node of injection.actors) pods.setStopped(node, false)
}

/** Adds a note for each workload that has only some of its pods at the end of a long stop. Having no pod is reported as an outage. */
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
