import { defineSystem, supervisor, worker } from 'troupe/actors'

function account({ actor, expose }) {
  const state = { balance: 100, busyWith: null, waitingFor: null }
  expose(() => state)
  let queue = Promise.resolve()
  /** Runs one operation at a time. Without this, an actor handles other messages while a handler awaits. */
  function inTurn(operation, work) {
    queue = queue.then(async () => {
      state.busyWith = operation
      await work()
      state.busyWith = null
    })
    return queue
  }
  async function credit(to, amount) {
    state.waitingFor = to
    await actor(to).call('credit', amount)
    state.waitingFor = null
  }
  return {
    async pay({ to, amount }) {
      await inTurn('pay', async () => {
        state.balance -= amount
        await credit(to, amount)
      })
    },
    credit: (amount) =>
      inTurn('credit', () => {
        state.balance += amount
      }),
  }
}

const isBlocked = ({ busyWith, waitingFor }) => busyWith !== null && waitingFor !== null

export default defineSystem({
  title: 'Deadlock by mutual call',
  root: supervisor({ ann: worker(account), ben: worker(account) }),
  faults: { delays: 1 },
  async scenario(system) {
    system.actor('ann').cast('pay', { to: 'ben', amount: 30 })
    await system.sleep(100)
    system.actor('ben').cast('pay', { to: 'ann', amount: 20 })
  },
  invariants: {
    NoDeadlock: ({ ann, ben }) => !(isBlocked(ann) && isBlocked(ben)),
  },
  eventually: {
    PaymentsEnd: ({ ann, ben }) => ann.balance === 90 && ben.balance === 110,
  },
})
