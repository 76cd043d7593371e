/**
 * The scenario behind `troupe check`. It installs and upgrades the user's manifests, and then puts them through rollouts,
 * scaling, drains and the loss of nodes. Unlike other scenarios, it goes on after a finding, and reports them all at the end.
 */

import { CodedError } from '../../base/errors.js'
import { kubeletLabelsOf } from '../../cluster/config/node-config.js'
import type { SimNode } from '../../cluster/sim/nodes.js'
import { executeRun } from '../../cluster/sim/run.js'
import type { RunEnvironment } from '../../cluster/sim/run-scenario.js'
import type { Scenario } from '../../cluster/sim/scenarios/scenario.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { nodes } from '../../kubernetes/client/resources.js'
import { createLocalStore } from '../../store/local-store.js'
import { isBatch } from './objects.js'
import { drain } from './phases/drain.js'
import { lifeCycle } from './phases/life-cycle.js'
import { concentrated, lose } from './phases/loss.js'
import { reapply } from './phases/reapply.js'
import { install, upgrade } from './phases/release.js'
import { restart } from './phases/restart.js'
import { scale } from './phases/scale.js'
import { validate } from './phases/validate.js'
import { Rehearsal } from './rehearsal.js'
import type { NodeModel, RehearsalResult, RehearsalRun, RehearsalSpec } from './rehearsal-spec.js'
import { watchClaims } from './rules/claims.js'
import { LockoutWatch } from './rules/lockouts.js'
import { LoopWatch } from './rules/loops.js'
import { probeFailureOf } from './slow-starts.js'

/** A run that exceeds one of these limits is inconclusive. */
const limits = { virtualMs: 96 * 3_600_000, events: 30_000_000 }

/** Executes one rehearsal, which is one simulated run of the manifests, on the calling thread. */
export async function rehearse({ seed, rehearsal }: RehearsalRun, environment: RunEnvironment): Promise<RehearsalResult> {
  let run: Rehearsal | undefined
  const scenario = manifestsScenario(rehearsal, (started) => (run = started))
  const result = await executeRun({ seed }, { ...environment, scenario })
  return { ...result, ...(run && { rehearsal: run.ledger.report(seed, [...run.broken]) }) }
}

function manifestsScenario(spec: RehearsalSpec, onStart: (run: Rehearsal) => void): Scenario {
  // The cluster's settings are needed before the run exists, so their hooks reach it through this variable.
  let current: Rehearsal | undefined
  const store = spec.takesNoShortcuts ? undefined : createLocalStore()
  return {
    name: 'manifests',
    description: 'installs manifests, and rehearses rollouts, scaling, drains and the loss of nodes',
    topology: 'cluster',
    takesNoPlan: true,
    expectedCrashes: [],
    settings: () => ({
      nodes: spec.nodes.map(kubeletOf),
      replicas: 1,
      kubernetesVersion: spec.kubernetesVersion,
      apis: spec.apis,
      hasMetrics: true,
      isLean: true,
      takesShortcuts: !spec.takesNoShortcuts,
      limits,
      surroundings: {
        store,
        preferNodes: (pod, feasible) => current?.placement.preferNodes(pod, feasible) ?? feasible,
        attach: (pod, volume) => current?.disks.attach(pod, volume),
        failureOf: probeFailureOf,
      },
    }),
    async run(sim) {
      const run = new Rehearsal(sim, spec)
      current = run
      onStart(run)
      run.watchers.add(new LoopWatch(run)).add(watchClaims(run))
      await run.startObserving(store)
      await prepareNodes(run)
      await install(run)
      await upgrade(run)
      if (spec.later) return lifeCycle(run)
      noteWorkloadsWithoutPods(run)
      await disrupt(run)
      await validate(run)
    },
  }
}

function noteWorkloadsWithoutPods(run: Rehearsal): void {
  const longRunning = run.workloads().filter((one) => !isBatch(one))
  for (const name of longRunning.map(describeObject)) {
    const hasHadPods = run.pods.all.some(({ workload }) => workload === name)
    if (!hasHadPods) run.ledger.skipped.add(`${name}: it has no pods`)
  }
}

/** Runs the phases that disturb the installed workloads. Each does nothing unless its steps are selected. */
async function disrupt(run: Rehearsal): Promise<void> {
  const { supervisor } = run.sim
  run.placement.save()
  const concentratedAtFirst = { node: concentrated(run, 'node'), zone: concentrated(run, 'zone') }
  // The activator starts dormant controllers, and costs time on every change of a pod. From here on it would start only the taint eviction
  // controller, so it is stopped and that controller is activated directly below.
  await supervisor.stopChild('activator')
  const lockouts = new LockoutWatch(run)
  await lockouts.check(run.spec.upgrade ? 'upgrade' : 'install')
  await reapply(run)
  await lockouts.during('restart', () => restart(run))
  await scale(run)
  await lockouts.during('drain', () => drain(run))
  await supervisor.activate('taint-eviction-controller')
  for (const scope of ['node', 'zone'] as const)
    await lockouts.during(`stop-${scope}`, () => lose(run, scope, concentratedAtFirst[scope], lockouts.services()))
  await lockouts.finish()
}

/** The settings of a node's kubelet. It gets only the labels that a kubelet may set, and prepareNodes() adds the others. */
function kubeletOf({ name, labels, capacity }: NodeModel): SimNode {
  return { name, capacity, labels: kubeletLabelsOf(labels) }
}

/** Waits for the nodes to register, and gives them their labels and taints. */
async function prepareNodes(run: Rehearsal): Promise<void> {
  const { sim, spec } = run
  await sim.until('the nodes are registered', async () => run.pods.nodes.size === spec.nodes.length)
  await run.settle()
  await run.installer.discover()
  for (const { name, labels, taints, unschedulable } of spec.nodes)
    await sim.client.patch(nodes, name, 'merge', { metadata: { labels }, spec: { taints, unschedulable } }).catch((error: unknown) => {
      throw error instanceof ApiError ? new CodedError('InvalidManifest', `Cannot use the Node "${name}": ${error.message}`) : error
    })
  await run.settle()
}
