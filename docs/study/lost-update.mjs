import { defineSystem, supervisor, worker } from 'troupe/actors'

/** One stored object, like a ConfigMap. An update that names a version succeeds only if that version is current. */
function bank({ actor, expose }) {
  const account = { balance: 0, version: 1 }
  expose(() => account)
  return {
    get: (_, from) => actor(from).cast('found', account),
    update({ balance, version = account.version }, from) {
      if (version !== account.version) return actor(from).cast('conflict')
      Object.assign(account, { balance, version: version + 1 })
      actor(from).cast('updated')
    },
  }
}

function teller({ actor, expose }) {
  const state = { amount: 0, read: null, done: false }
  expose(() => state)
  return {
    deposit(amount) {
      state.amount = amount
      actor('bank').cast('get')
    },
    found(account) {
      state.read = account.balance
      actor('bank').cast('update', { balance: account.balance + state.amount })
    },
    conflict() {
      throw new Error('The update was rejected')
    },
    updated() {
      state.done = true
    },
  }
}

export default defineSystem({
  title: 'The lost update',
  root: supervisor({ ann: worker(teller), bank: worker(bank), ben: worker(teller) }),
  faults: { delays: 1 },
  async scenario(system) {
    system.actor('ann').cast('deposit', 10)
    await system.sleep(100)
    system.actor('ben').cast('deposit', 5)
  },
  invariants: {
    NoLostUpdate: ({ ann, bank, ben }) => bank.balance >= (ann.done ? 10 : 0) + (ben.done ? 5 : 0),
  },
  eventually: {
    BothDepositsFinish: ({ ann, bank, ben }) => ann.done && ben.done && bank.balance === 15,
  },
})
