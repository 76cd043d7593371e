/** The grader of docs/study/labs/shards.md. One actor with storage stands for a replicated group. */

import { supervisor } from '../../user-actors/definition.js'
import type { FaultBudget, SystemOptions } from '../../user-actors/types.js'
import { withDeadline } from '../deadline.js'
import { castOnly, defineLab, type Lab, type LabTest } from '../lab.js'
import { longMs } from '../long-wait.js'
import { runWithOldCopies } from '../old-copies.js'
import { runWithRareCrashes } from '../rare-crashes.js'
import { withShortTimeouts } from '../short-timeouts.js'
import { runWithStragglers } from '../stragglers.js'
import { inRounds, longOutage, losing, manyAppends, stalledMove, thereAndBack, unanswered } from './scenarios.js'
import { clients, firstConfig as config, groups, shardedTexts } from './store.js'

const systemOf =
  (faults: FaultBudget, scenario: SystemOptions['scenario']): LabTest['system'] =>
  ({ client, group }) => ({
    root: supervisor(
      {
        ...Object.fromEntries(groups.map((one) => [one, castOnly(group, { config })])),
        ...Object.fromEntries(clients.map((one) => [one, castOnly(withDeadline(client, 'request', 30_000), { config })])),
      },
      { maxRestarts: 100 },
    ),
    faults: { ...faults, crashable: groups },
    expectedCrashes: [],
    linearizable: shardedTexts,
    scenario,
  })

const troubles = [losing(groups, 'c1'), losing(groups, 'c1'), losing('g1', 'g2'), losing('g2', 'g1')]
const lateMessages = { duplicates: 30, reorders: 30, delays: 30, longestMs: 2_000 }

export const shards: Lab = defineLab({
  name: 'shards',
  title: 'Moving shards',
  goal: 'Move shards between two groups, while the store stays linearizable and each request takes effect once.',
  exports: ['client', 'group'],
  tests: [
    { name: 'one move at a time', points: 15, seeds: 20, system: systemOf({}, inRounds({ rounds: 2 })) },
    { name: 'lost messages', points: 15, seeds: 80, system: systemOf({ drops: 2 }, unanswered) },
    { name: 'a stalled move', points: 10, seeds: 15, system: systemOf({}, stalledMove) },
    { name: 'overlapping moves', points: 15, seeds: 100, system: systemOf({}, inRounds({ rounds: 4, overlaps: true, troubles })) },
    {
      name: 'groups crash',
      points: 10,
      seeds: 100,
      system: systemOf({ crashes: 2 }, inRounds({ rounds: 3, overlaps: true, killChance: 0.5, troubles })),
    },
    {
      name: 'late and repeated messages',
      points: 10,
      seeds: 150,
      runner: runWithStragglers,
      system: systemOf({ ...lateMessages, drops: 5, crashes: 1 }, inRounds({ rounds: 6, overlaps: true, killChance: 0.1 })),
    },
    { name: 'a crash in a long run', points: 5, seeds: 3, runner: runWithRareCrashes, system: systemOf({ crashes: 1 }, manyAppends) },
    withShortTimeouts({
      name: 'long outages and very old copies',
      points: 5,
      seeds: 80,
      runner: runWithOldCopies,
      system: systemOf({ duplicates: 12, longestMs: longMs }, longOutage),
    }),
    {
      name: 'there and back, systematically',
      points: 15,
      seeds: 1,
      systematic: { deviations: 2, steps: 40_000 },
      system: systemOf({ drops: 1, duplicates: 1, reorders: 4, delays: 4, crashes: 1 }, thereAndBack),
    },
  ],
})
