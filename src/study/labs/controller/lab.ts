/** The grader of docs/study/labs/controller.md. Its faults follow Sieve (Sun et al., OSDI 2022): intermediate, stale and unobserved states. */

import { supervisor, worker } from '../../user-actors/definition.js'
import type { FaultBudget, States, SystemOptions } from '../../user-actors/types.js'
import { defineLab, type Lab, type LabTest } from '../lab.js'
import { withShortTimeouts } from '../short-timeouts.js'
import { runWithStragglers } from '../stragglers.js'
import { violation } from '../violation.js'
import { ApiServer } from './api-server.js'
import { withClient } from './client.js'
import { changing, lifeCycle, longOutage } from './scenarios.js'

function keepsRules({ api }: States): boolean {
  if (api?.['grader']) throw violation(api['grader'], ['controller'])
  return true
}

const systemOf =
  (faults: FaultBudget, scenario: SystemOptions['scenario'], { oldLists = false } = {}): LabTest['system'] =>
  ({ controller }) => ({
    root: supervisor(
      { api: worker((context) => new ApiServer(context, oldLists)), controller: worker(withClient(controller)) },
      { maxRestarts: 100 },
    ),
    faults: { ...faults, crashable: ['controller'] },
    expectedCrashes: [],
    hiddenMethods: ['progress', 'rests'],
    hiddenValues: { grader: true },
    invariants: { Safety: keepsRules },
    scenario,
  })

const plan = { changes: 6, deletes: true }

export const controller: Lab = defineLab({
  name: 'controller',
  title: 'A Kubernetes controller',
  goal: 'Keep the Volumes and Pods of databases right, despite crashes and stale caches.',
  exports: ['controller'],
  tests: [
    { name: 'scaling, upgrades and evictions', points: 15, seeds: 20, system: systemOf({}, changing({ changes: 6 })) },
    { name: 'deletion', points: 15, seeds: 30, system: systemOf({}, changing(plan)) },
    { name: 'the controller crashes', points: 15, seeds: 80, system: systemOf({ crashes: 2 }, changing({ ...plan, kills: true })) },
    { name: 'the cache stalls', points: 15, seeds: 150, system: systemOf({}, changing({ ...plan, stalls: true })) },
    {
      name: 'restarts with an old cache',
      points: 15,
      seeds: 80,
      system: systemOf({}, changing({ ...plan, kills: true, lastKills: 3 }), { oldLists: true }),
    },
    {
      name: 'lost and late requests',
      points: 10,
      seeds: 80,
      runner: runWithStragglers,
      system: systemOf({ drops: 3, delays: 3, crashes: 1 }, changing({ ...plan, stalls: true }), { oldLists: true }),
    },
    withShortTimeouts({ name: 'long outages', points: 5, seeds: 100, system: systemOf({}, longOutage, { oldLists: true }) }),
    {
      name: 'one life cycle, systematically',
      points: 10,
      seeds: 1,
      systematic: { deviations: 2, steps: 40_000 },
      system: systemOf({ drops: 1, delays: 2, crashes: 1 }, lifeCycle),
    },
  ],
})
