/** The threads that a tracer is attached to, and their stops that it has not handled yet. */
import type { IoVerdict } from './io-faults.js'
import { containerThreads, isInContainer, statusOf } from './procfs.js'
import { interrupt, nextStop, type Stop, seize } from './ptrace.js'

export interface Thread {
  readonly tid: number
  /** False for crun and runc, which no fault affects. */
  isInContainer: boolean
  /** Set from its creation until its first stop is handled. */
  isNew: boolean
  stop?: Stop | undefined
  /** The system call that a fault acts on, from its entry to its exit. */
  call?: { readonly verdict: IoVerdict; readonly args: readonly bigint[] } | undefined
  /** Set while the thread is held at the entry of that call. */
  delay?: NodeJS.Timeout | undefined
}

const stopTimeoutMs = 15_000
/** After this time, a thread that is blocked in the kernel counts as stopped. It stops before it runs its next instruction. */
const blockedMs = 100

export const sleepSync = (ms: number): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

const ptraceForbidden = 'ptrace is forbidden by Yama (kernel.yama.ptrace_scope), a seccomp filter or another security policy'

export class Threads {
  readonly #all = new Map<number, Thread>()
  readonly #stopped = new Set<Thread>()

  list(): Thread[] {
    return [...this.#all.values()]
  }

  /** Its later threads and children are attached by the kernel. */
  attach(tid: number): void {
    try {
      if (seize(tid)) this.#all.set(tid, { tid, isInContainer: isInContainer(tid), isNew: false })
    } catch (error) {
      const tracer = Number(statusOf(tid, 'TracerPid'))
      if (tracer === process.pid || hasEnded(tid)) return
      if (tracer > 0) throw new Error('a process of the container is already traced, as by a debugger')
      throw ['EPERM', 'EACCES', 'ENOSYS'].includes((error as NodeJS.ErrnoException).code ?? '') ? new Error(ptraceForbidden) : error
    }
  }

  /** Repeats until it finds nothing new, because a thread can start another before it is attached. */
  attachContainer(first: number): void {
    for (let before = -1; before !== this.#all.size;) {
      before = this.#all.size
      for (const tid of containerThreads(first)) if (!this.#all.has(tid)) this.attach(tid)
    }
  }

  /** Returns the threads that have stopped since the last call. The caller must resume them. */
  takeStopped(): Thread[] {
    this.#collect()
    const stopped = [...this.#stopped]
    this.#stopped.clear()
    return stopped
  }

  /** Returns when no thread runs. takeStopped() then returns them, also if this throws. */
  stopAll(): void {
    const running = () => this.list().filter(({ stop, delay }) => !stop && !delay)
    const began = performance.now()
    for (const { tid } of running()) if (!interrupt(tid) && hasEnded(tid)) this.#remove(tid)
    for (this.#collect(); running().length > 0; this.#collect()) {
      const elapsedMs = performance.now() - began
      if (elapsedMs > blockedMs && running().every(({ tid }) => hasEnded(tid) || statusOf(tid, 'State') === 'D')) return
      if (elapsedMs > stopTimeoutMs) throw new Error(`a thread of the container did not stop within ${stopTimeoutMs / 1000} s`)
      sleepSync(1)
    }
  }

  #collect(): void {
    for (let next = nextStop(); next; next = nextStop()) {
      const { tid, stop } = next
      if (stop.type === 'exit' || stop.type === 'exec') this.#remove(tid)
      if (stop.type === 'exit') continue
      // A thread that calls execve(2) takes over the id of its process.
      if (stop.type === 'exec' && stop.other) this.#remove(stop.other)
      // A child can stop, and even end, before its parent reports it.
      if (stop.type === 'clone' && stop.other && statusOf(stop.other, 'TracerPid') === String(process.pid)) this.#get(stop.other)
      const thread = this.#get(tid)
      thread.stop = stop
      this.#stopped.add(thread)
    }
  }

  #get(tid: number): Thread {
    const thread = this.#all.get(tid) ?? {
      tid,
      isInContainer: this.#all.get(Number(statusOf(tid, 'Tgid')))?.isInContainer ?? isInContainer(tid),
      isNew: true,
    }
    this.#all.set(tid, thread)
    return thread
  }

  #remove(tid: number): void {
    const thread = this.#all.get(tid)
    if (!thread) return
    clearTimeout(thread.delay)
    this.#all.delete(tid)
    this.#stopped.delete(thread)
  }
}

const hasEnded = (tid: number): boolean => ['Z', 'X'].includes(statusOf(tid, 'State') ?? 'X')
