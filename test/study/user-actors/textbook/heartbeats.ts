/** Textbook protocols whose timers never stop, so that each run is long. Each export takes a flag that turns the protocol's bug on. */
import { defineSystem, supervisor, worker } from '../../../../src/library/actors.js'
import type { ActorContext, SystemDefinition } from '../../../../src/study/user-actors/types.js'

const names = ['n1', 'n2', 'n3']
const rootOf = (actor, bug: boolean) => supervisor(Object.fromEntries(names.map((name) => [name, worker(actor, { config: bug })])))
const othersOf = (name: string): string[] => names.filter((other) => other !== name)

function member({ name, actor, storage, expose, every, after, random }: ActorContext, bug: boolean) {
  const ranks = { alive: 0, suspect: 1, dead: 2 }
  const view = Object.fromEntries(names.map((one) => [one, { status: 'alive', epoch: 0 }]))
  view[name].epoch = storage.get('epoch') ?? 0
  let [sequence, acked] = [0, 0]
  expose(() => ({ view }))
  function merge(news) {
    for (const one of names) {
      const { status, epoch } = news[one]
      if (epoch < view[one].epoch || (epoch === view[one].epoch && ranks[status] <= ranks[view[one].status])) continue
      if (one !== name) view[one] = { status, epoch }
      else if (!bug) storage.set('epoch', (view[name].epoch = epoch + 1))
    }
  }
  function suspect(target) {
    if (view[target].status !== 'alive') return
    const entry = view[target]
    entry.status = 'suspect'
    after(600, () => (entry.status = 'dead'))
  }
  every(200, () => {
    const [target, helper] = random.shuffle(othersOf(name))
    const probe = ++sequence
    actor(target).cast('ping', { probe, origin: name, view })
    after(50, () => {
      if (acked >= probe) return
      actor(helper).cast('pingRequest', { probe, target })
      after(100, () => acked < probe && suspect(target))
    })
  })
  return {
    pingRequest: ({ probe, target }, origin) => actor(target).cast('ping', { probe, origin, view }),
    ping(message, from) {
      merge(message.view)
      actor(from).cast('ack', { ...message, view })
    },
    ack(message) {
      merge(message.view)
      if (message.origin === name) acked = Math.max(acked, message.probe)
      else actor(message.origin).cast('ack', message)
    },
  }
}

/** With the bug, a member does not refute a suspicion. */
const swim = (bug: boolean): SystemDefinition =>
  defineSystem({
    root: rootOf(member, bug),
    faults: { partitions: 1, crashes: 1, drops: 2 },
    scenario: ({ sleep }) => sleep(1_000),
    invariants: {
      ownEpoch: (all) => names.every((one) => names.every((other) => (all[other].view?.[one].epoch ?? 0) <= (all[one].epoch ?? 0))),
    },
    eventually: { allAlive: (all) => names.every((one) => names.every((other) => all[one].view[other].status === 'alive')) },
  })

function candidate({ name, actor, expose, every, after }: ActorContext, bug: boolean) {
  let [leader, timeout] = [null, undefined]
  expose(() => ({ leader }))
  function wait(ms, then) {
    timeout?.cancel()
    timeout = after(ms, then)
  }
  function elect() {
    leader = null
    for (const other of names) if (other > name) actor(other).cast('election')
    wait(150, () => (leader = name))
  }
  every(100, () => {
    for (const other of leader === name ? othersOf(name) : []) actor(other).cast('coordinator')
  })
  elect()
  return {
    election: (_, from) => actor(from).cast('answer'),
    answer: () => leader === null && wait(400, elect),
    coordinator(_, from) {
      if (from < (leader ?? name) || (bug && leader === name)) return
      leader = from
      wait(350, elect)
    },
  }
}

/** With the bug, a leader never steps down. */
const bully = (bug: boolean): SystemDefinition =>
  defineSystem({
    root: rootOf(candidate, bug),
    faults: { partitions: 1, crashes: 1, drops: 1, delays: 1 },
    scenario: ({ sleep }) => sleep(1_000),
    invariants: { neverLower: (all) => names.every((one) => (all[one].leader ?? one) >= one) },
    eventually: { highestLeads: (all) => names.every((one) => all[one].leader === 'n3') },
  })

function replica({ name, actor, storage, expose, every, now }: ActorContext, bug: boolean) {
  const state = storage.get('state') ?? { view: 0, normalView: 0, log: [], commit: 0 }
  let [heardAt, reports] = [now(), new Map()]
  expose(() => ({ view: state.view, committed: state.log.slice(0, state.commit) }))
  const save = (changes) => storage.set('state', Object.assign(state, changes))
  const primary = () => names[state.view % names.length]
  const leads = () => primary() === name && state.normalView === state.view
  const broadcast = (method, message) => othersOf(name).forEach((other) => void actor(other).cast(method, message))
  function changeView(view) {
    ;[heardAt, reports] = [now(), new Map()]
    save({ view })
    broadcast('startViewChange', view)
    actor(primary()).cast('doViewChange', state)
  }
  every(100, () => (leads() ? broadcast('prepare', state) : now() - heardAt > 300 && changeView(state.view + 1)))
  return {
    request: (value) => leads() && save({ log: [...state.log, value] }),
    startViewChange: (view) => view > state.view && changeView(view),
    doViewChange(report, from) {
      if (report.view > state.view) changeView(report.view)
      if (report.view < state.view || leads() || reports.set(from, report).size < 2) return
      const [best] = [...reports.values()].sort((a, b) => b.normalView - a.normalView || b.log.length - a.log.length)
      save({ normalView: state.view, log: bug ? state.log : best.log })
    },
    prepare({ view, log, commit }, from) {
      if (view < state.view) return
      heardAt = now()
      if (view > state.normalView || log.length > state.log.length || commit > state.commit) save({ view, normalView: view, log, commit })
      actor(from).cast('prepareOk', { view, length: log.length })
    },
    prepareOk: ({ view, length }) => leads() && view === state.view && length > state.commit && save({ commit: length }),
  }
}

/** With the bug, a new primary keeps its own log. */
const viewstamped = (bug: boolean): SystemDefinition =>
  defineSystem({
    root: rootOf(replica, bug),
    faults: { partitions: 2, crashes: 1, drops: 1 },
    async scenario({ actor, sleep }) {
      for (let i = 0; i < 5; i++) {
        await sleep(250)
        for (const name of names) actor(name).cast('request', `${name}/${i}`)
      }
    },
    invariants: {
      sameCommits: (all) =>
        names.every((a) => names.every((b) => (all[a].committed ?? []).every((value, i) => (all[b].committed?.[i] ?? value) === value))),
    },
    eventually: { oneView: (all) => names.every((one) => all[one].view === all.n1.view) },
  })

export const heartbeats = { SWIM: swim, 'Bully election': bully, 'Viewstamped replication': viewstamped }
