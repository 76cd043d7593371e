/** Textbook bugs. Each function returns the system with its bug, or the correct one. */
import { defineSystem, supervisor, worker } from '../../../../src/library/actors.js'

export const systemOf = (actors, options) =>
  defineSystem({
    root: supervisor(Object.fromEntries(Object.entries(actors).map(([name, actor]) => [name, worker(actor)]))),
    scenario() {},
    faults: {},
    ...options,
  })

const starting =
  (...names) =>
  ({ actor }) =>
    names.map((name) => actor(name).cast('start'))

function commitTimeout(bug) {
  const tm = ({ actor, storage }) => ({
    vote(_, from) {
      storage.set('state', 'committed')
      actor(from).cast('commit')
    },
  })
  function rm({ actor, storage, after }) {
    function start() {
      actor('tm').cast('vote')
      after(2000, () => storage.get('state') || (bug ? storage.set('state', 'aborted') : start()))
    }
    return { start, commit: () => storage.set('state', 'committed') }
  }
  return systemOf(
    { tm, rm },
    {
      faults: { drops: 1 },
      scenario: starting('rm'),
      invariants: { atomic: ({ tm, rm }) => tm.state !== 'committed' || rm.state !== 'aborted' },
    },
  )
}

function retriedCharge(bug) {
  const bank = ({ storage }) => ({ charge: (id) => storage.set('charges', (storage.get('charges') ?? new Set()).add(id)) })
  const shop = ({ actor }) => ({
    async start() {
      for (let attempt = 0; attempt < 3; attempt++)
        try {
          return await actor('bank').call('charge', bug ? attempt : 0, { timeoutMs: 2000 })
        } catch {}
    },
  })
  return systemOf(
    { bank, shop },
    { faults: { drops: 2 }, scenario: starting('shop'), invariants: { once: ({ bank }) => !(bank.charges?.size > 1) } },
  )
}

function failover(bug) {
  function primary({ actor, every, expose }) {
    let [active, missed] = [true, 0]
    expose(() => ({ active }))
    every(50, () => {
      if (!bug && ++missed > 10) active = false
      actor('standby').cast('beat')
    })
    return { ack: () => (missed = 0) }
  }
  function standby({ actor, after, expose }) {
    let active = false
    expose(() => ({ active }))
    const wait = () => after(900, () => (active = true))
    let timer = wait()
    return {
      beat() {
        timer.cancel()
        timer = wait()
        actor('primary').cast('ack')
      },
    }
  }
  return systemOf(
    { primary, standby },
    { faults: { partitions: 1 }, invariants: { one: ({ primary, standby }) => !(primary.active && standby.active) } },
  )
}

/** The holder polls its lease. With the bug, it counts from the arrival of the grant, or again from its restart. */
const lease = (faults) => (bug) => {
  function server({ actor, now }) {
    let until = 0
    return {
      acquire(_, from) {
        if (now() < until) return
        until = now() + 900
        actor(from).cast('granted', until - 700)
      },
    }
  }
  function client({ actor, now, every, expose, storage }) {
    const endOf = (granted) => (bug ? now() + 200 : granted)
    let until = storage.get('lease') ? endOf(storage.get('lease')) : 0
    let holds = false
    expose(() => ({ holds }))
    every(50, () => {
      holds = now() < until
      if (holds) return
      storage.set('lease', undefined)
      actor('server').cast('acquire')
    })
    return { granted: (granted) => storage.set('lease', (until = endOf(granted))) }
  }
  return systemOf({ server, a: client, b: client }, { faults, invariants: { exclusive: ({ a, b }) => !(a.holds && b.holds) } })
}

function alternatingBit(bug) {
  const numberOf = (index) => (bug ? index % 2 : index)
  function tx({ actor, every }) {
    let index = 0
    every(100, () => index < 4 && actor('rx').cast('data', { number: numberOf(index), letter: 'abcd'[index] }))
    return { ack: (number) => number === numberOf(index) && index++ }
  }
  function rx({ actor, expose }) {
    let text = ''
    expose(() => ({ text }))
    return {
      data({ number, letter }) {
        if (number === numberOf(text.length)) text += letter
        actor('tx').cast('ack', number)
      },
    }
  }
  return systemOf(
    { tx, rx },
    {
      faults: { drops: 1, duplicates: 1 },
      invariants: { prefix: ({ rx }) => 'abcd'.startsWith(rx.text) },
      eventually: { all: ({ rx }) => rx.text === 'abcd' },
    },
  )
}

function ricartAgrawala(bug) {
  function site({ name, actor, expose, after }) {
    const peers = ['a', 'b', 'c'].filter((other) => other !== name)
    let [clock, mine, grants, deferred] = [0, 0, 0, []]
    expose(() => ({ inside: grants === 2 }))
    function leave() {
      mine = grants = 0
      for (const peer of deferred.splice(0)) actor(peer).cast('grant')
    }
    return {
      start() {
        mine = ++clock
        for (const peer of peers) actor(peer).cast('request', mine)
      },
      request(time, from) {
        clock = Math.max(clock, time)
        if (mine && (mine < time || (!bug && mine === time && name < from))) deferred.push(from)
        else actor(from).cast('grant')
      },
      grant: () => ++grants === 2 && after(10, leave),
    }
  }
  return systemOf(
    { a: site, b: site, c: site },
    { scenario: starting('a', 'b', 'c'), invariants: { exclusive: (all) => Object.values(all).filter(({ inside }) => inside).length < 2 } },
  )
}

function quorumRegister(bug) {
  function replica() {
    let value = 0
    return { merge: (next) => (value = Math.max(value, next)) }
  }
  function client({ actor }) {
    const quorum = (value) =>
      new Promise((resolve) => {
        const replies = []
        for (const name of ['r1', 'r2', 'r3'])
          void actor(name)
            .call('merge', value)
            .then((reply) => replies.push(reply) === 2 && resolve(Math.max(...replies)))
      })
    return { write: quorum, read: () => quorum(0).then((value) => (bug ? value : quorum(value).then(() => value))) }
  }
  return systemOf(
    { r1: replica, r2: replica, r3: replica, writer: client, reader: client },
    {
      scenario({ actor, record }) {
        const read = () => record(0, () => actor('reader').call('read'))
        return Promise.all([record(1, () => actor('writer').call('write', 1)), read().then(read)])
      },
      linearizable: { initial: 0, apply: (state, write) => ({ state: write || state, output: write || state }) },
    },
  )
}

function earlyAck(bug) {
  const db = ({ actor, storage }) => ({
    put() {
      if (!bug) storage.set('row', 1)
      actor('app').cast('ack')
      storage.set('row', 1)
    },
  })
  const app = ({ actor, storage }) => ({ start: () => actor('db').cast('put'), ack: () => storage.set('acked', true) })
  return systemOf(
    { db, app },
    { faults: { crashes: 1 }, scenario: starting('app'), invariants: { durable: ({ db, app }) => !app.acked || db.row === 1 } },
  )
}

function missingTombstone(bug) {
  const origin = ({ actor }) => ({ start: () => ['add', 'remove'].map((method) => actor('copy').cast(method, 'x')) })
  function copy({ expose }) {
    const [items, removed] = [new Set(), new Set()]
    expose(() => ({ items }))
    return { add: (item) => (bug || !removed.has(item)) && items.add(item), remove: (item) => removed.add(item) && items.delete(item) }
  }
  return systemOf(
    { origin, copy },
    { faults: { reorders: 1 }, scenario: starting('origin'), eventually: { empty: ({ copy }) => copy.items.size === 0 } },
  )
}

function philosophers(bug) {
  function fork() {
    const queue = []
    return { take: () => new Promise((grant) => queue.push(grant) === 1 && grant()), put: () => queue.shift() && queue[0]?.() }
  }
  const diner =
    (...forks) =>
    ({ actor }) => ({
      async eat() {
        for (const name of bug ? forks : forks.toSorted()) await actor(name).call('take')
        for (const name of forks) actor(name).cast('put')
      },
    })
  return systemOf(
    { f: fork, g: fork, h: fork, a: diner('f', 'g'), b: diner('g', 'h'), c: diner('h', 'f') },
    { scenario: ({ actor }) => Promise.all([...'abc'].map((name) => actor(name).call('eat'))) },
  )
}

export const protocols = {
  'a prepared participant aborts on a timeout': commitTimeout,
  'a retried call has a new id': retriedCharge,
  'a primary that is cut off stays active': failover,
  'a lease counts from a late grant': lease({ delays: 1 }),
  'a lease starts again after a long downtime': lease({ crashes: 1, crashable: ['a', 'b'] }),
  'the alternating bit meets a late copy': alternatingBit,
  'Ricart-Agrawala does not break ties': ricartAgrawala,
  'a quorum read does not write back': quorumRegister,
  'a write is acknowledged before it is stored': earlyAck,
  'a replicated set has no tombstones': missingTombstone,
  'philosophers take the left fork first': philosophers,
}
