/** ptrace(2) and waitpid(2) on x86-64, through koffi. The kernel accepts requests only from the thread that attached. */
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import koffi from 'koffi'

const libc = koffi.load(null)
const withValue = libc.func('long ptrace(int request, int pid, uint64_t address, int64_t data)')
const withBuffer = libc.func('long ptrace(int request, int pid, uint64_t address, void *data)')
const waitpid = libc.func('int waitpid(int pid, void *status, int options)')

const requests = {
  POKEDATA: 5,
  POKEUSER: 6,
  CONT: 7,
  SYSCALL: 24,
  GETEVENTMSG: 0x4201,
  SEIZE: 0x4206,
  INTERRUPT: 0x4207,
  LISTEN: 0x4208,
  GET_SYSCALL_INFO: 0x420e,
}

/** PTRACE_O_TRACESYSGOOD, TRACEFORK, TRACEVFORK, TRACECLONE and TRACEEXEC. Without EXITKILL, the tracees run on if the tracer dies. */
const seizeOptions = 0x1f
/** WNOHANG and __WALL. */
const waitOptions = 0x4000_0001
const auditArchX64 = 0xc000_003e
/** Offsets in struct user_regs_struct. */
const rax = 80
const origRax = 120
const scratch = Buffer.alloc(88)

/** Returns false if the thread is gone. SIGKILL can end it at any time, also while it is stopped. */
function ptrace(name: keyof typeof requests, tid: number, address = 0, data: number | bigint | Buffer = 0): boolean {
  if ((Buffer.isBuffer(data) ? withBuffer : withValue)(requests[name], tid, address, data) !== -1) return true
  const errno = koffi.errno()
  if (errno === constants.errno.ESRCH) return false
  const code = getSystemErrorName(-errno)
  throw Object.assign(new Error(`PTRACE_${name} failed with ${code}`), { code })
}

export const seize = (tid: number): boolean => ptrace('SEIZE', tid, 0, seizeOptions)
export const interrupt = (tid: number): boolean => ptrace('INTERRUPT', tid)
/** Leaves a thread in its job-control stop, from which SIGCONT can wake it. */
export const listen = (tid: number): boolean => ptrace('LISTEN', tid)
export const resume = (tid: number, stopsAtCalls: boolean, signal = 0): boolean => ptrace(stopsAtCalls ? 'SYSCALL' : 'CONT', tid, 0, signal)
/** Also writes to read-only pages. */
export const writeWord = (tid: number, address: number, word: bigint): boolean => ptrace('POKEDATA', tid, address, word)
export const setResult = (tid: number, result: number): boolean => ptrace('POKEUSER', tid, rax, result)
/** The result is set first, so that the call is right whenever the tracer dies. */
export const skipCall = (tid: number, result: number): boolean => setResult(tid, result) && ptrace('POKEUSER', tid, origRax, -1)

export type Stop =
  | { readonly type: 'exit' | 'call' | 'group-stop' | 'interrupt' }
  | { readonly type: 'signal'; readonly signal: number }
  /** `other` is the new thread, or the id that the thread had before execve(2). */
  | { readonly type: 'clone' | 'exec'; readonly other: number | undefined }

/** Returns the next thread that has stopped or ended, without waiting. */
export function nextStop(): { readonly tid: number; readonly stop: Stop } | undefined {
  const tid: number = waitpid(-1, scratch, waitOptions)
  return tid > 0 ? { tid, stop: stopOf(tid, scratch.readInt32LE()) } : undefined
}

function stopOf(tid: number, status: number): Stop {
  const { SIGTRAP } = constants.signals
  const signal = (status >> 8) & 0xff
  const event = status >> 16
  const execEvent = 4
  const stopEvent = 128
  if ((status & 0xff) !== 0x7f) return { type: 'exit' }
  if (signal === (SIGTRAP | 0x80)) return { type: 'call' }
  if (event === 0) return { type: 'signal', signal }
  if (event === stopEvent) return { type: signal === SIGTRAP ? 'interrupt' : 'group-stop' }
  const other = ptrace('GETEVENTMSG', tid, 0, scratch) ? scratch.readInt32LE() : undefined
  return { type: event === execEvent ? 'exec' : 'clone', other }
}

export interface CallInfo {
  readonly instructionPointer: number
  /** Set at the entry of an x86-64 system call. */
  readonly entry?: { readonly number: number; readonly args: readonly bigint[] }
  /** Set at the exit of a system call. */
  readonly result?: number
}

/** Reads struct ptrace_syscall_info, at any kind of stop. */
export function callInfo(tid: number): CallInfo | undefined {
  if (!ptrace('GET_SYSCALL_INFO', tid, scratch.length, scratch)) return undefined
  const word = (index: number): bigint => scratch.readBigInt64LE(index * 8)
  const instructionPointer = Number(word(1))
  if (scratch[0] === 2) return { instructionPointer, result: Number(word(3)) }
  if (scratch[0] !== 1 || scratch.readUInt32LE(4) !== auditArchX64) return { instructionPointer }
  return { instructionPointer, entry: { number: Number(word(3)), args: [4, 5, 6, 7, 8, 9].map(word) } }
}
