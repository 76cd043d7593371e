/**
 * Test fixture for clients and controllers: a virtual clock, seeded randomness, the API server's handlers and actor contexts. Time advances only
 * when no other work is pending, so the seed determines the run.
 */
import { setMaxListeners } from 'node:events'
import type { Clock, Timer } from '../../src/base/clock.js'
import { CodedError } from '../../src/base/errors.js'
import { createIds } from '../../src/base/ids.js'
import { createLogger, type LogRecord } from '../../src/base/log.js'
import { createMetrics } from '../../src/base/metrics.js'
import { createRandom, type Random } from '../../src/base/random.js'
import type { Context } from '../../src/kernel/context.js'
import { formatTime } from '../../src/kubernetes/api/meta/time.js'
import { type Client, createClient } from '../../src/kubernetes/client/client.js'
import type { ReadYourWrites } from '../../src/kubernetes/client/consistency.js'
import type { Transport } from '../../src/kubernetes/client/transport.js'
import { type Controller, type ControllerPorts, runController } from '../../src/kubernetes/controllers/framework/controller.js'
import { ApiFixture, type ApiFixtureOptions } from './api-fixture.js'
import { nullHost } from './null-host.js'
import type { Loose } from './resource-harness.js'
import { testedVersion } from './version.js'

export interface TestActor {
  readonly context: Context
  readonly client: Client
  /** Stops the actor immediately, as a crash would. */
  kill(): void
  crashed(): unknown
}

export interface ControllerHarness {
  readonly clock: Clock
  readonly random: Random
  readonly api: ApiFixture
  readonly logs: LogRecord[]
  actor(name: string, transport?: Transport): TestActor
  start(
    controller: Controller,
    options?: { writes?: ReadYourWrites; transport?: Transport; settings?: Loose; ports?: ControllerPorts },
  ): TestActor
  /** Advances virtual time by `ms`. */
  run(ms: number): Promise<void>
  /** Advances virtual time until `condition` holds. Throws after `maxMs`. */
  until(what: string, condition: () => boolean, maxMs?: number): Promise<void>
  /** Stops all actors and the API server. */
  stop(): void
}

/** Midnight, 1 January 2026. */
const epochMs = 1_767_225_600_000

export function createControllerHarness(seed: number | string, options: ApiFixtureOptions = {}): ControllerHarness {
  const random = createRandom(seed)
  const { clock, step } = createVirtualClock()
  const api = new ApiFixture(clock, random.fork('api'), options)
  const actors: TestActor[] = []
  const logs: LogRecord[] = []

  function actor(name: string, transport: Transport = api.transport): TestActor {
    const stop = new AbortController()
    setMaxListeners(0, stop.signal)
    let crash: unknown
    const own = random.fork(`${name}#${actors.length}`)
    const context: Context = {
      ...nullHost(clock),
      self: { role: 'controller', name, incarnation: 1 },
      clock,
      random: own,
      ids: createIds(own),
      log: createLogger(name, clock.now, (record) => logs.push(record)),
      metrics: createMetrics(),
      signal: stop.signal,
      actor: () => {
        throw new CodedError('ActorNotRunning', 'There are no other actors here')
      },
      spawn(_label, run) {
        run().catch((error) => {
          if (!stop.signal.aborted) crash ??= error
        })
      },
      crash(error) {
        crash ??= error
      },
    }
    const one: TestActor = {
      context,
      client: createClient({ transport, clock, userAgent: name }),
      kill: () => stop.abort(new CodedError('Cancelled', 'The actor stops')),
      crashed: () => crash,
    }
    actors.push(one)
    return one
  }
  async function run(ms: number): Promise<void> {
    const end = clock.monotonic() + ms
    while (await step(end)) check()
    check()
  }
  function check(): void {
    for (const { crashed } of actors) if (crashed()) throw crashed()
    if (api.crashes.length > 0) throw api.crashes[0]
  }
  return {
    clock,
    random,
    api,
    logs,
    actor,
    start(controller, { writes, transport, settings, ports } = {}) {
      const one = actor(controller.name, transport)
      runController(controller, {
        context: one.context,
        client: one.client,
        ...(writes ? { writes } : {}),
        settings: { kubernetesVersion: testedVersion, ...settings },
        ...(ports ? { ports } : {}),
      })
      return one
    },
    run,
    async until(what, condition, maxMs = 120_000) {
      const end = clock.monotonic() + maxMs
      while (!condition()) {
        if (!(await step(end)) && !condition()) throw new Error(`Never came about within ${maxMs} ms (seed ${seed}): ${what}`)
        check()
      }
    },
    stop() {
      for (const { kill } of actors) kill()
      api.stop()
    },
  }
}

function createVirtualClock(): { clock: Clock; step(end: number): Promise<boolean> } {
  let time = 0
  let ordinal = 0
  const timers = new Map<number, { at: number; run: () => void }>()
  const after = (delayMs: number, run: () => void): Timer => {
    const id = ordinal++
    timers.set(id, { at: time + Math.max(0, delayMs), run })
    return { cancel: () => void timers.delete(id) }
  }
  const clock: Clock = {
    now: () => epochMs + Math.floor(time),
    monotonic: () => time,
    after,
    every(periodMs, run) {
      let timer: Timer
      const again = () => {
        timer = after(periodMs, again)
        run()
      }
      timer = after(periodMs, again)
      return { cancel: () => timer.cancel() }
    },
  }
  return {
    clock,
    /** Runs the next timer due at or before `end`. If there is none, advances the clock to `end` and returns false. */
    async step(end) {
      await new Promise((resolve) => setImmediate(resolve))
      let next: [number, { at: number; run: () => void }] | undefined
      for (const entry of timers) if (!next || entry[1].at < next[1].at) next = entry
      if (!next || next[1].at > end) {
        time = end
        return false
      }
      timers.delete(next[0])
      time = Math.max(time, next[1].at)
      next[1].run()
      return true
    },
  }
}

/** A fake scheduler and kubelet: binds pods, marks them ready, and removes them once they are terminating. */
export function simulateNodes(
  { api, clock, random }: Pick<ControllerHarness, 'api' | 'clock' | 'random'>,
  { startMs = 20, stopMs = 20, nodes = 3 } = {},
): void {
  const own = random.fork('nodes')
  api.onChange(({ collection, type, object: pod }) => {
    if (collection !== 'pods' || type === 'DELETED') return
    const key = `${pod.metadata.namespace}/${pod.metadata.name}`
    clock.after(own.between(0, pod.metadata.deletionTimestamp ? stopMs : startMs), async () => {
      const now = api.get('pods', key)
      if (now?.metadata.uid !== pod.metadata.uid) return
      if (now.metadata.deletionTimestamp) {
        if (pod.metadata.deletionTimestamp && !now.metadata.finalizers?.length) await api.remove('pods', key)
      } else if (!now.spec.nodeName) await api.bind(now, `node-${own.below(nodes)}`)
      else if (now.status.phase === 'Pending') await api.putStatus('pods', readyPod(now, clock.now()))
    })
  })
}

/** Stores an object, then writes its status through the status subresource. */
export async function writeWithStatus(api: ApiFixture, collection: string, object: Loose): Promise<void> {
  await api.put(collection, object)
  if (object.status) await api.putStatus(collection, object)
}

export function readyPod(pod: Loose, now: number): Loose {
  return {
    ...pod,
    status: {
      ...pod.status,
      phase: 'Running',
      podIP: '10.0.0.1',
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: formatTime(now) }],
    },
  }
}
