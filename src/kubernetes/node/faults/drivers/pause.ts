/**
 * Pauses containers with SIGSTOP. Unlike the cgroup freezer, that needs no cgroups and never holds back SIGKILL. Containers end with the
 * runtime server, so its crash leaves nothing paused.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { containerThreads, statusOf } from '../../runtime/drivers/oci/tracer/procfs.js'
import { attempt, send } from '../../runtime/drivers/processes.js'
import type { FaultScope } from './scope.js'

export interface PausableContainer {
  readonly config: { readonly name: string }
  readonly sandbox: { readonly ready: boolean }
  readonly engine?: { readonly pid: number; readonly exited: Promise<unknown> }
}

const stopTimeoutMs = 15_000
/** A stopped thread runs in the kernel for a moment when a tracer attaches to it. */
const confirmMs = 200
const sigkillMask = 1n << 8n

/** A thread in uninterruptible sleep stops before its next instruction. */
const canRun = (tid: number): boolean => ['R', 'S'].includes(statusOf(tid, 'State') ?? '')

/** Field 22 in proc_pid_stat(5). It distinguishes a process from a later one with the same pid. */
const startTimeOf = (pid: number): string | undefined =>
  attempt(() => readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ')[19])

/** One container's pause, which overlapping faults share. */
class Pause {
  readonly #first: number
  readonly #holders = new Set<FaultScope>()
  /** Start times by pid, parents first. A process that the application itself had stopped is not listed, and stays stopped. */
  readonly #stopped = new Map<number, string | undefined>()

  constructor(first: number) {
    this.#first = first
  }

  /** Resolves when no thread runs, or with false if the container has ended. It repeats, because a process can fork before it stops. */
  async hold(holder: FaultScope): Promise<boolean> {
    this.#holders.add(holder)
    for (const deadline = performance.now() + stopTimeoutMs; performance.now() < deadline; await sleep(5)) {
      const threads = containerThreads(this.#first)
      const pending = threads.filter((tid) => statusOf(tid, 'State') !== 'T')
      const pids = new Set(pending.flatMap((tid) => Number(statusOf(tid, 'Tgid')) || []))
      if ([...pids].every((pid) => this.#stopped.has(pid)) && !pending.some(canRun)) return threads.length > 0
      for (const pid of pids) {
        this.#stopped.set(pid, startTimeOf(pid))
        send(pid, 'SIGSTOP')
      }
    }
    throw new Error(`a process of the container did not stop within ${stopTimeoutMs / 1000} s`)
  }

  /** Children continue first, so that a shell with job control never finds them stopped. */
  release(holder: FaultScope): void {
    if (!this.#holders.delete(holder) || this.#holders.size > 0) return
    for (const [pid, startTime] of [...this.#stopped].reverse()) if (startTimeOf(pid) === startTime) send(pid, 'SIGCONT')
    this.#stopped.clear()
  }

  /** Whether the first process runs again, other than to exit. */
  isBroken(): boolean {
    const isKilled = (BigInt(`0x${statusOf(this.#first, 'ShdPnd') ?? 0}`) & sigkillMask) !== 0n
    return this.#holders.size > 0 && !isKilled && canRun(this.#first)
  }
}

const pauses = new WeakMap<PausableContainer, Pause>()

export async function pauseContainers(scope: FaultScope, containers: readonly PausableContainer[]): Promise<void> {
  const { meter } = scope
  for (const container of containers) {
    const { engine, config } = container
    if (!engine) continue
    const pause = pauses.get(container) ?? new Pause(engine.pid)
    pauses.set(container, pause)
    scope.defer(() => pause.release(scope))
    if (await pause.hold(scope)) meter.hits++
    // In a shared PID namespace, a process can outlive its container.
    void engine.exited.then(() => pause.release(scope))
    meter.addSource(async () => {
      if (!pause.isBroken()) return
      await sleep(confirmMs)
      if (pause.isBroken()) meter.interruption ??= `another process resumed container "${config.name}"`
    })
  }
  void Promise.all(containers.map(({ engine }) => engine?.exited)).then(() => {
    // A kill, as after a failed liveness probe, is how Kubernetes ends a hang. A stopped sandbox is reported for all faults alike.
    if (containers.some(({ sandbox }) => sandbox.ready)) meter.end({ reason: 'the paused container was killed', isComplete: true })
  })
}
