/** Test fixture for seeded scenarios: store replicas in the simulator, with simulated disks that survive restarts. */

import { setMaxListeners } from 'node:events'
import { type Clock, sleep } from '../../src/base/clock.js'
import type { LogRecord } from '../../src/base/log.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import type { Random } from '../../src/base/random.js'
import { createSimDisk, type SimDisk } from '../../src/cluster/sim/disk.js'
import { type ActorBinding, createSimHost } from '../../src/cluster/sim/host.js'
import { createWire, type Wire } from '../../src/cluster/sim/link.js'
import { createTimeline, type Timeline } from '../../src/cluster/sim/timeline.js'
import type { Behaviour } from '../../src/kernel/behaviour.js'
import type { Context } from '../../src/kernel/context.js'
import type { ExitReason, FaultHost, Incarnation } from '../../src/kernel/host.js'
import type { NoProtocol } from '../../src/kernel/protocol.js'
import { type StorePorts, storeActor } from '../../src/store/actor.js'
import { createStoreClient, type StoreClient } from '../../src/store/client.js'
import type { StoreReplicaConfig } from '../../src/store/config.js'
import type { Operation, ReplicaStatus, StoreProtocol, TxnParams } from '../../src/store/protocol.js'
import type { RaftProbe } from '../../src/store/raft-probe.js'
import { recordExit } from './crashes.js'

export interface StoreHarness {
  readonly timeline: Timeline
  readonly clock: Clock
  readonly random: Random
  readonly context: Context
  readonly client: StoreClient
  readonly names: readonly string[]
  readonly disks: ReadonlyMap<string, SimDisk>
  /** Injects and heals faults on the replicas. */
  readonly faults: Pick<FaultHost, 'fault' | 'heal'>
  readonly logs: LogRecord[]
  /** Starts a replica; resolves when it is ready. */
  start(name: string): Promise<void>
  /** Kills the replica. If `power` is set, its disk also loses unsynced writes. */
  kill(name: string, power?: boolean): void
  /** Cuts the power to all running replicas at once, then restarts them. */
  powerCut(): Promise<void>
  status(name: string): Promise<ReplicaStatus>
  /** Resolves with the name of a replica once it reports that it is the leader. */
  leader(): Promise<string>
  /** Resolves with the statuses of the running replicas once all have applied their whole log, up to the same index. */
  converged(): Promise<ReplicaStatus[]>
  exits: { readonly name: string; readonly reason: ExitReason }[]
  running(): string[]
}

export interface StoreOptions {
  readonly seed: number | string
  readonly replicas?: number
  readonly settings?: Partial<StoreReplicaConfig>
  /** Replaces the production actor, for example with a mutant. */
  readonly storeActor?: typeof storeActor
  readonly virtualMs?: number
  readonly wire?: (timeline: Timeline) => Wire
  readonly serveEtcd?: StorePorts['serveEtcd']
  readonly probe?: RaftProbe
}

/** Runs a scenario and returns its result and the hash of the run. Errors are rethrown with the seed in the message. */
export async function withStore<T>(
  options: StoreOptions,
  scenario: (harness: StoreHarness) => Promise<T>,
): Promise<{ result: T; hash: string }> {
  const { seed, replicas = 3, settings = {}, virtualMs = 600_000 } = options
  const timeline = createTimeline({ seed, turn: nextTurn })
  const names = Array.from({ length: replicas }, (_, i) => `store-${i + 1}`)
  const peers = names.map((name, i) => ({ id: i + 1, name }))
  const disks = new Map(names.map((name) => [name, createSimDisk(timeline.random.fork(`disk/${name}`))]))
  const logs: LogRecord[] = []
  const exits: StoreHarness['exits'] = []
  const incarnations = new Map<string, Incarnation>()
  const diskOf = (name: string): SimDisk => disks.get(name) as SimDisk
  const host = createSimHost({
    timeline,
    wire: (options.wire ?? createWire)(timeline),
    onLog: (record) => logs.push(record),
    bind: (spec) => ({
      behaviour: (options.storeActor ?? storeActor) as unknown as ActorBinding['behaviour'],
      ports: {
        openDisk: async () => diskOf(spec.name).mount(timeline.clock),
        ...(options.serveEtcd ? { serveEtcd: options.serveEtcd } : {}),
        ...(options.probe ? { probe: options.probe } : {}),
      },
      ended: (reason) => {
        recordExit(spec.name, reason)
        exits.push({ name: spec.name, reason })
        incarnations.delete(spec.name)
        diskOf(spec.name).detach()
      },
    }),
  })
  const start = async (name: string): Promise<void> => {
    const id = names.indexOf(name) + 1
    const config: StoreReplicaConfig = { id, peers, directory: name, ...settings }
    const incarnation = host.start({ role: 'store-replica', name, entry: 'store-replica', config })
    incarnations.set(name, incarnation)
    await incarnation.ready
  }
  const kill = (name: string, power = false): void => {
    incarnations.get(name)?.kill('killed', 'test')
    if (power) diskOf(name).crash()
  }

  const play = async (): Promise<T> => {
    let context: Context | undefined
    const self: Behaviour<NoProtocol, undefined, undefined> = {
      role: 'test',
      init(own) {
        context = own
        return {}
      },
    }
    await host.join('test', self)
    const own = context as unknown as Context
    // Every task that a scenario starts listens to this signal, as an actor's tasks listen to the actor's signal.
    setMaxListeners(0, own.signal)
    await Promise.all(names.map(start))
    const clock = timeline.clock
    const status = (name: string): Promise<ReplicaStatus> => own.actor<StoreProtocol>(name).call('status', {})
    const running = (): string[] => names.filter((name) => incarnations.get(name)?.isReady)
    const harness: StoreHarness = {
      timeline,
      clock,
      random: timeline.random.fork('scenario'),
      context: own,
      client: createStoreClient(own, names),
      names,
      disks,
      faults: host,
      logs,
      start,
      kill,
      status,
      exits,
      running,
      async powerCut() {
        const all = running()
        for (const name of all) incarnations.get(name)?.kill('killed', 'power cut')
        for (const name of all) diskOf(name).crash()
        await Promise.all(all.map(start))
      },
      async leader() {
        for (;;) {
          for (const name of running()) {
            const one = await status(name).catch(() => undefined)
            if (one?.role === 'leader') return name
          }
          await sleep(clock, 20)
        }
      },
      async converged() {
        for (;;) {
          const all = await Promise.all(running().map((name) => status(name).catch(() => undefined)))
          const known = all.filter((one) => one !== undefined)
          const first = known[0]
          if (
            first &&
            known.length === running().length &&
            known.every((one) => one.appliedIndex === first.appliedIndex && one.lastIndex === first.appliedIndex)
          )
            return known
          await sleep(clock, 20)
        }
      },
    }
    return scenario(harness)
  }
  let outcome: { result: T } | { error: unknown } | undefined
  play().then(
    (result) => (outcome = { result }),
    (error) => (outcome = { error }),
  )
  const finished = await timeline.run(() => outcome !== undefined, { virtualMs })
  if (!finished || !outcome)
    throw new Error(
      `the scenario did not end within ${virtualMs} virtual ms (seed ${seed}), ${exits.map(({ name, reason }) => `${name}: ${reason.message}`).join('; ')}`,
    )
  if ('error' in outcome)
    throw new Error(`seed ${seed}: ${String((outcome.error as Error)?.message ?? outcome.error)}`, { cause: outcome.error })
  return { result: outcome.result, hash: timeline.hash() }
}

/** A clock for tests without a timeline. One-shot timers fire in the next event loop iteration; periodic timers never fire. */
export const turnClock: Clock = {
  now: () => 0,
  monotonic: () => 0,
  after(_delayMs, run) {
    const immediate = setImmediate(run)
    return { cancel: () => clearImmediate(immediate) }
  },
  every: () => ({ cancel: () => {} }),
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Convert between text and UTF-8 bytes. */
export const bytes = (text: string): Uint8Array => encoder.encode(text)
export const text = (value: Uint8Array): string => decoder.decode(value)

/** A transaction without a condition. */
export const always = (...success: Operation[]): TxnParams => ({ compare: [], success, failure: [] })
export const put = (key: string, value: string): TxnParams => always({ type: 'put', key, value: bytes(value) })
