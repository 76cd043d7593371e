/** A user's system with values and states: Paxos whose proposers ignore what the acceptors have accepted. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { rejectionScope } from '../../../src/base/platform/rejection-scope.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { simulationHeader } from '../../../src/cluster/sim/simulation.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'
import { defineSystem, supervisor, worker } from '../../../src/study/user-actors/definition.js'
import { systemScenario } from '../../../src/study/user-actors/simulation.js'

export async function recordSystem(define) {
  setMaxListeners(0)
  const trace = keepTrace()
  const expose = (name, state) => trace.state(trace.records.at(-1).at, name, JSON.stringify(state))
  const scenario = systemScenario(defineSystem(define(expose, trace)), rejectionScope)
  await executeRun({ seed: '1' }, { turn: nextTurn, trace, scenario })
  return { header: simulationHeader('1', scenario.presentation), records: trace.records }
}

export const recordPaxos = () =>
  recordSystem((expose, trace) => {
    const acceptors = ['a1', 'a2', 'a3']
    const stateful = (state, handlers) =>
      worker((self) => {
        const own = structuredClone(state)
        const update = (change) => expose(self.name, Object.assign(own, change))
        update({})
        return handlers(self, own, update)
      })
    const acceptor = stateful({ promised: 0, accepted: null }, (self, state, update) => ({
      prepare({ n }) {
        update({ promised: n })
        return { accepted: state.accepted }
      },
      accept(accepted) {
        self.actor('learner').cast('accepted', accepted)
        update({ accepted })
      },
    }))
    const proposer = stateful({ ballot: 0 }, (self, _, update) => ({
      async propose({ n, value, quorum }) {
        update({ ballot: n })
        await Promise.all(quorum.map((name) => self.actor(name).call('prepare', { n })))
        for (const name of quorum) self.actor(name).cast('accept', { n, value })
      },
    }))
    const learner = stateful({ learned: [] }, (_, state, update) => ({
      accepted: ({ value }) => update({ learned: [...state.learned, value] }),
    }))
    return {
      title: 'Paxos',
      root: supervisor({ p1: proposer, p2: proposer, ...Object.fromEntries(acceptors.map((name) => [name, acceptor])), learner }),
      async scenario(system) {
        await system.actor('p1').call('propose', { n: 1, value: 'APPLE', quorum: ['a1', 'a2'] })
        trace.mark('fault', trace.records.at(-1).at, 'p1', 'an earlier fault')
        await system.actor('p2').call('propose', { n: 2, value: '<b>PEAR</b>', quorum: ['a2', 'a3'] })
        await system.sleep(10)
        throw new Error('two values were chosen')
      },
    }
  })
