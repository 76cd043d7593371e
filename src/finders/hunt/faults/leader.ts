/** Leadership passes to a standby before a change: the leader is killed, or it is paused and resumes without its lock. */
import { sleep } from '../../../base/clock.js'
import { formatDuration } from '../../../faults/verdicts/duration.js'
import type { Replica } from '../operator.js'
import { namedFaults } from '../options.js'
import type { RunningProcess } from '../ports.js'
import { untilIdle } from '../testbed.js'
import type { ChangePoint } from '../types.js'
import { describeChange, type Fault, type Injector, isAtLeast, type RunControl } from './fault.js'

export const handOver = leaderFault('hand-over', 'Hand-over to a standby', injectHandOver)
export const deposedLeader = leaderFault('deposed-leader', 'Deposed leader', injectDeposition)

function leaderFault(
  fault: ChangePoint['fault'],
  title: string,
  inject: (change: number, run: RunControl) => Injector,
): Fault<ChangePoint> {
  return {
    fields: { change: isAtLeast(1) },
    effect: 'leaders replaced',
    points({ runs: [run], testbed: { operator, settings }, note }) {
      if (operator.locks.hasHadLeader)
        return run.changes.map((_, i) => ({
          description: `${title} before ${describeChange(run, i + 1)}`,
          point: { fault, change: i + 1 },
        }))
      if (operator.replicas.length > 1) note('No hand-over or deposed-leader points: the replicas elected no single leader.')
      else if (namedFaults(settings).includes(fault)) note('No hand-over or deposed-leader points: they need --replicas 2.')
      return []
    },
    inject: ({ change }, run) => inject(change, run),
  }
}

const pollMs = 20

/** Waits until `isDone`, or for `limitMs`. Time counts only while no replica is computing or waiting for a CPU. */
async function until({ testbed: { clock, operator }, signal }: RunControl, limitMs: number, isDone: () => boolean): Promise<boolean> {
  // An operator that is never idle must not hold up the hunt.
  const deadline = clock.monotonic() + 10 * limitMs
  for (let idleMs = 0; !isDone(); idleMs += operator.isBusy() ? 0 : pollMs) {
    if (idleMs >= limitMs || clock.monotonic() > deadline) return false
    await sleep(clock, pollMs, signal)
  }
  return true
}

/** The caller has stopped the leader and released its locks. False, after failing the run, if no standby takes them. */
async function untilTakenOver(run: RunControl, old: RunningProcess, watches: readonly string[]): Promise<boolean> {
  const { operator, settings } = run.testbed
  const successor = (): Replica | undefined =>
    operator.replicas.find((one) => one === operator.leader() && one.process && one.process !== old)
  if (!(await until(run, settings.timeoutMs, () => successor() !== undefined))) {
    run.fail('NoHandOver', `No standby took the free leader lock within ${formatDuration(settings.timeoutMs)}`)
    return false
  }
  const open = operator.watches(successor())
  operator.awaitWatches(watches.filter((label) => !open.includes(label)))
  run.acted(`Replica ${(successor()?.index ?? 0) + 1} is the leader`)
  return true
}

function injectHandOver(change: number, run: RunControl): Injector {
  const { operator } = run.testbed
  let isReplaced = false
  return {
    measure: () => Number(isReplaced),
    async beforeChange() {
      const old = operator.leader()
      if (run.changes.length + 1 !== change || !old?.process) return
      const process = old.process
      const watches = operator.watches(old)
      run.acted(`Killed replica ${old.index + 1}, the leader`)
      operator.kill(old)
      const takenOver = untilTakenOver(run, process, watches)
      old.downUntil = takenOver.catch(() => {})
      // The change follows at once, so it normally comes while no replica leads.
      run.hold(takenOver.then((isTaken) => (isReplaced = isTaken)))
    },
  }
}

function injectDeposition(change: number, run: RunControl): Injector {
  const { operator, settings } = run.testbed
  let isDeposing = false
  let isReplaced = false
  /** The old leader, if it has outlived the time in which it may still act. */
  let survivor: RunningProcess | undefined
  let hasWritten = false
  let headStart: Promise<unknown> | undefined
  async function depose(old: Replica, process: RunningProcess): Promise<void> {
    // client-go stops within a retry period and its renew deadline, and each is shorter than the lease.
    const graceMs = 2 * operator.locks.durationMs(old.index)
    const watches = operator.watches(old)
    run.acted(`Paused replica ${old.index + 1}, the leader, until it has lost its lock`)
    process.setSuspended(true)
    try {
      // A renewal may still be on its way.
      await until(run, pollMs * 5, () => false)
      await operator.locks.release(old.index)
      isReplaced = await untilTakenOver(run, process, watches)
      if (!isReplaced) return
    } finally {
      process.setSuspended(false)
    }
    run.acted(`Resumed replica ${old.index + 1}`)
    if (!(await until(run, graceMs, () => old.process !== process))) survivor = process
    if (survivor) run.acted(`Replica ${old.index + 1} is still running ${formatDuration(graceMs)} after it was resumed`)
    await untilIdle(run.testbed, () => settings.settleMs, run.signal)
  }
  return {
    measure: () => Number(isReplaced),
    isActive: () => isDeposing,
    async beforeChange() {
      const old = operator.leader()
      if (run.changes.length + 1 !== change || !old?.process) return
      isDeposing = true
      await depose(old, old.process)
      isDeposing = false
    },
    async beforeWrite(request) {
      if (operator.leader()?.process === survivor) survivor = undefined
      if (!survivor || hasWritten) return
      // If the new leader did the work first, the old one would find nothing to do.
      if (operator.senderOf(request) !== survivor) {
        await (headStart ??= until(run, settings.settleMs, () => hasWritten))
        return
      }
      if (operator.standbyWrites.has(request.label)) return
      hasWritten = true
      run.fail('DeposedLeaderWrote', `The deposed leader sent "${request.label}" more than two lease durations after it lost its lock`)
    },
  }
}
