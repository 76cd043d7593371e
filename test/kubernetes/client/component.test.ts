/** The barrier asks each component whether it still has work. This file checks the response of a component that a reset restarts. */
import t from 'tap'
import { beforeAnyReset } from '../../../src/kernel/resets.js'
import { barrier } from '../../../src/kubernetes/client/barrier.js'
import { playScenarios } from '../../support/simulated-cluster.js'

t.test('a component reports work in its response to the query that restarts it', async (t) => {
  await playScenarios('1', [
    async ({ hand: { context, supervisor } }) => {
      const kinds = ['cache', 'work']
      await barrier({ context, supervisor, clock: context.clock }, { kinds })
      const controller = supervisor.incarnation('serviceaccount-controller')
      const enter = (phase) => controller.activity({ kinds, goals: {}, reset: { ...beforeAnyReset, resets: 1, phase } })
      t.strictSame((await enter('held')).tasks, [])
      t.match((await enter('restarted')).tasks, [{ kind: 'work' }])
      await barrier({ context, supervisor, clock: context.clock }, { kinds, reset: { ...beforeAnyReset, resets: 1 } })
      t.strictSame((await enter('running')).tasks, [])
    },
  ])
})
