/** A stage in virtual time, whose objects, commands and load a test scripts. The plan runner and the monitor are the real ones. */
import { setImmediate as turn } from 'node:timers/promises'
import { sleep } from '../../src/base/clock.js'
import { createEventStream } from '../../src/cluster/threads/handle/event-stream.js'
import { monitorCluster } from '../../src/faults/live-checks.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'

export const epoch = Date.UTC(2026, 0, 1)

function virtualClock() {
  const timers = new Set()
  let time = 0
  const set = (timer) => {
    timers.add(timer)
    return { cancel: () => void timers.delete(timer) }
  }
  return {
    now: () => epoch + time,
    monotonic: () => time,
    after: (ms, run) => set({ at: time + ms, run }),
    every: (ms, run) => set({ at: time + ms, run, periodMs: ms }),
    /** Time passes while no timer runs. */
    stall: (ms) => void (time += ms),
    step() {
      const next = [...timers].reduce((a, b) => (b.at < a.at ? b : a))
      time = Math.max(time, next.at)
      if (next.periodMs) next.at = time + next.periodMs
      else timers.delete(next)
      next.run()
    },
    pending: () => timers.size,
  }
}

function memoryStore() {
  const items = new Map()
  const changes = createEventStream()
  let revision = 0
  function write(type, object) {
    const key = `/registry/${object.kind}/${object.metadata.name}`
    const previous = items.get(key)
    const value = Buffer.from(JSON.stringify(object))
    const item = { key, value, modRevision: ++revision, createRevision: previous?.createRevision ?? revision, version: previous ? 2 : 1 }
    if (type === 'put') items.set(key, item)
    else items.delete(key)
    changes.push({ revision, events: [{ type, item, previous }] })
  }
  return {
    put: (object) => write('put', object),
    remove: (object) => write('delete', object),
    pods: () => [...items.values()].map(({ value }) => JSON.parse(value)).filter(({ kind }) => kind === 'Pod'),
    range: async () => ({ revision, items: [...items.values()], count: items.size }),
    watch: () => changes,
  }
}

export function scriptedStage() {
  const clock = virtualClock()
  const store = memoryStore()
  const script = {
    clock,
    store,
    slowdown: 1,
    crashes: [],
    at: (ms, action) => clock.after(ms - clock.monotonic(), action),
    /** What http and command probes do. Resolves with whether the check passes. */
    respond: async (_options) => true,
    wait: (ms) => sleep(clock, ms),
    killContainers: async () => 1,
    run,
  }
  const slowdown = () => script.slowdown
  const stage = {
    name: 'threads',
    clock,
    slowdown,
    crashes: () => script.crashes,
    monitor: (limits) => monitorCluster({ store, clock, slowdown, signal: new AbortController().signal }, limits),
    actors: () => [
      { name: 'scheduler', role: 'scheduler', running: true },
      { name: 'kubelet-node-1', role: 'kubelet', running: true },
    ],
    kill: () => true,
    onEvent: () => ({ cancel() {} }),
    faults: { fault: async () => {}, heal: async () => 1, onFaultHit: () => ({ cancel() {} }) },
    nodes: { runtime: 'sim', killContainers: () => script.killContainers() },
    transport: {
      request: async () => ({ status: 200, headers: {}, body: Buffer.from(JSON.stringify({ metadata: {}, items: store.pods() })) }),
    },
    http: async (_url, signal) => ((await script.respond({ signal })) ? 200 : 500),
    command: async (_command, options) => ((await script.respond(options)) ? 0 : 1),
  }

  async function run(plan, options = {}) {
    const steps = [{ fault: { type: 'kill', actors: 'scheduler' } }]
    let isOver = false
    const result = runPlan(stage, parsePlan({ name: 'p', duration: '5s', steps, ...plan }), { workload: false, ...options })
    result.catch(() => {}).then(() => (isOver = true))
    for (await turn(); !isOver; await turn()) clock.step()
    return result
  }
  return Object.assign(script, { stage })
}
