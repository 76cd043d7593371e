/** Applies the faults of one container to its threads, and passes every signal and job-control stop on unchanged. */
import { spawn } from 'node:child_process'
import { messageOf } from '../../../../../../base/errors.js'
import { createRandom } from '../../../../../../base/random.js'
import { accessesOf } from './file-calls.js'
import { type ActiveIoFault, verdictOf } from './io-faults.js'
import type { ClockFault, IoFault, TracedFault, TracerMessage } from './messages.js'
import { is32Bit, statusOf } from './procfs.js'
import { type CallInfo, callInfo, listen, resume, setResult, skipCall, writeWord } from './ptrace.js'
import { sleepSync, type Thread, Threads } from './threads.js'
import { Vdso } from './vdso.js'

const only64Bit = 'the container runs a 32-bit program, and only 64-bit programs can be traced'
const attemptsMax = 100
/** To count clock reads, every system call must stop. So the counting ends this many calls after a fault's first hit. */
const countedCallsMax = 2_000

export class Tracer {
  readonly #threads = new Threads()
  readonly #send: (message: TracerMessage) => void
  /** The hits that are not sent yet, by fault id. */
  readonly #hits = new Map<number, number>()
  /** By the id of a clock fault that has had a hit: the system calls since then. */
  readonly #countedCalls = new Map<number, number>()
  #io: readonly ActiveIoFault[] = []
  #clocks: readonly ClockFault[] = []
  /** Set once a clock may have been changed, by this tracer or an earlier one. */
  #vdso: Vdso | undefined
  #isScheduled = false

  constructor(send: (message: TracerMessage) => void, hasChangedClocks: boolean) {
    this.#send = send
    this.#vdso = hasChangedClocks ? new Vdso() : undefined
  }

  /** Throws the reason that this machine cannot apply such a fault. The scratch process ends with the tracer. */
  check(kind: TracedFault['type']): void {
    const { pid } = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore'] }).on('error', () => {})
    if (pid === undefined) throw new Error('cannot start "cat" to try ptrace on it')
    this.#threads.attach(pid)
    this.#threads.stopAll()
    try {
      callInfo(pid)
    } catch (error) {
      throw (error as NodeJS.ErrnoException).code === 'EIO'
        ? new Error('the kernel lacks PTRACE_GET_SYSCALL_INFO, which came with Linux 5.3')
        : error
    }
    if (kind === 'clock' && !new Vdso().apply(pid, [{ type: 'clock', id: 0, timeOffset: 0, clockIds: [] }]))
      throw new Error("cannot read another process's vDSO")
  }

  follow(pid: number): void {
    this.#threads.attach(pid)
  }

  /** When this returns, no thread runs another instruction under the previous faults. */
  configure(faults: readonly TracedFault[], first: number | undefined): void {
    const clocks = faults.filter((fault) => fault.type === 'clock')
    if (clocks.length > 0) this.#vdso ??= new Vdso()
    if (first !== undefined) this.#threads.attachContainer(first)
    const isAdding = faults.some(({ id }) => ![...this.#io, ...this.#clocks].some((known) => known.id === id))
    try {
      const stopped = this.#stopOutsidePrologues(clocks.length > 0)
      if (isAdding && stopped.some(({ tid }) => is32Bit(tid))) throw new Error(only64Bit)
      this.#io = faults.filter((fault) => fault.type === 'io').map((fault) => this.#activate(fault))
      this.#clocks = clocks
      for (const { tid } of new Map(stopped.map((thread) => [statusOf(thread.tid, 'Tgid'), thread])).values()) this.#setClocks(tid)
      for (const thread of stopped) this.#releaseIfHealed(thread)
    } finally {
      this.handleStops()
    }
  }

  #activate(fault: IoFault): ActiveIoFault {
    return this.#io.find(({ id }) => id === fault.id) ?? { ...fault, random: createRandom(`io/${fault.seed}`) }
  }

  /** Returns the container's stopped threads. */
  #stopOutsidePrologues(addsJumps: boolean): Thread[] {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      this.#threads.stopAll()
      const stopped = this.#threads.list().filter(({ isInContainer, stop, delay }) => isInContainer && (stop || delay))
      const isInPrologue = ({ tid }: Thread) => this.#vdso?.isInPrologue(tid, callInfo(tid)?.instructionPointer ?? 0)
      if (!addsJumps || !stopped.some(isInPrologue)) return stopped
      this.handleStops()
      sleepSync(1)
    }
    throw new Error('a thread of the container is suspended in the middle of reading a clock')
  }

  /** Handles one stop of each thread, so that a busy thread cannot starve the others or the timers. */
  handleStops(): void {
    const stopped = this.#threads.takeStopped()
    for (const thread of stopped) this.#handle(thread)
    if (stopped.length === 0 || this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.handleStops()
    })
  }

  #handle(thread: Thread): void {
    const { tid, stop, isNew } = thread
    thread.stop = undefined
    thread.isNew = false
    if (isNew && thread.isInContainer && statusOf(tid, 'Tgid') === String(tid)) this.#onNewProgram(tid)
    if (stop?.type === 'group-stop') listen(tid)
    else if (stop?.type === 'call') this.#onCall(thread)
    else this.#resume(thread, stop?.type === 'signal' ? stop.signal : 0)
  }

  #resume({ tid, isInContainer, call }: Thread, signal = 0): void {
    resume(tid, call !== undefined || (isInContainer && this.#io.length + this.#countedClocks().length > 0), signal)
  }

  /** After fork(2) or execve(2). The faults may have changed since a child copied its parent's memory. */
  #onNewProgram(tid: number): void {
    try {
      if (is32Bit(tid)) throw new Error(only64Bit)
      this.#setClocks(tid)
    } catch (error) {
      this.#send({ type: 'interruption', reason: messageOf(error) })
    }
  }

  #setClocks(tid: number): void {
    if (this.#vdso && !is32Bit(tid)) this.#vdso.apply(tid, this.#clocks)
  }

  #countedClocks(): ClockFault[] {
    return this.#clocks.filter(({ id, timeOffset }) => timeOffset !== 0 && (this.#countedCalls.get(id) ?? 0) < countedCallsMax)
  }

  #countClockRead(tid: number, call: CallInfo): void {
    for (const { id, clockIds } of this.#countedClocks()) {
      const isHit = clockIds.includes(this.#vdso?.clockReadBy(tid, call) ?? '')
      if (isHit) this.#count(id)
      if (isHit || this.#countedCalls.has(id)) this.#countedCalls.set(id, (this.#countedCalls.get(id) ?? 0) + 1)
    }
  }

  #onCall(thread: Thread): void {
    const { tid } = thread
    const info = callInfo(tid)
    const { entry, result } = info ?? {}
    if (info?.entry) this.#countClockRead(tid, info)
    if (result !== undefined) this.#finishCall(thread, result)
    const verdict = entry && this.#io.length > 0 ? verdictOf(this.#io, accessesOf({ tid, ...entry })) : undefined
    if (entry && verdict) {
      for (const id of verdict.ids) this.#count(id)
      thread.call = { verdict, args: entry.args }
    }
    if (verdict?.delayMs) thread.delay = setTimeout(() => this.#startCall(thread), verdict.delayMs)
    else this.#startCall(thread)
  }

  #startCall(thread: Thread): void {
    const { errno, isClose } = thread.call?.verdict ?? {}
    clearTimeout(thread.delay)
    thread.delay = undefined
    if (errno && !isClose) skipCall(thread.tid, -errno)
    this.#resume(thread)
  }

  #finishCall(thread: Thread, result: number): void {
    const { tid, call } = thread
    thread.call = undefined
    // A seccomp filter sees a skipped call as an unknown one, and may have replaced its result.
    if (call?.verdict.errno) setResult(tid, -call.verdict.errno)
    // f_bfree and f_bavail of struct statfs.
    else if (call?.verdict.hidesFreeSpace && result === 0) for (const offset of [24, 32]) writeWord(tid, Number(call.args[1]) + offset, 0n)
  }

  #releaseIfHealed(thread: Thread): void {
    if (!thread.delay || thread.call?.verdict.ids.every((id) => this.#io.some((fault) => fault.id === id))) return
    thread.call = undefined
    this.#startCall(thread)
  }

  #count(id: number): void {
    this.#hits.set(id, (this.#hits.get(id) ?? 0) + 1)
  }

  sendHits(): void {
    for (const [id, count] of this.#hits) this.#send({ type: 'hits', id, count })
    this.#hits.clear()
  }
}
