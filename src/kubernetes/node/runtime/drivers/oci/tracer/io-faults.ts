/** Decides what the I/O faults do to one system call. */
import { join } from 'node:path'
import { pathPattern } from '../../../../../../base/container-effects.js'
import type { Random } from '../../../../../../base/random.js'
import { regexOf } from '../../../../../api/regex.js'
import type { FileAccess } from './file-calls.js'
import type { IoFault } from './messages.js'

export type ActiveIoFault = IoFault & { readonly random: Random }

export interface IoVerdict {
  /** The faults that act on the call. */
  readonly ids: readonly number[]
  readonly delayMs: number
  readonly errno: number | undefined
  /** Whether the call is close(2), which releases its descriptor even when it fails. */
  readonly isClose: boolean
  /** Whether the call is statfs(2) on a full disk. */
  readonly hidesFreeSpace: boolean
}

const isWithin = (path: string, directory: string): boolean => directory === '/' || path === directory || path.startsWith(`${directory}/`)

/** These are not on a disk, so a fault on `/` leaves them alone. */
const isVirtual = (path: string): boolean => ['/proc', '/sys', '/dev'].some((directory) => isWithin(path, directory))

function covers({ directory, volumePath, path: glob }: IoFault, path: string): boolean {
  if (!isWithin(path, directory) || (directory === '/' && isVirtual(path))) return false
  if (glob === undefined) return true
  const pattern = regexOf(pathPattern(glob))
  return typeof pattern !== 'string' && pattern.matches(join(volumePath, path.slice(directory.length)))
}

/** Delays add up, and the oldest fault's error wins. Undefined leaves the call alone. */
export function verdictOf(faults: readonly ActiveIoFault[], accesses: readonly FileAccess[]): IoVerdict | undefined {
  const matches = (fault: IoFault) => accesses.some(({ method, path }) => (fault.methods?.includes(method) ?? true) && covers(fault, path))
  const acting = faults.filter((fault) => matches(fault) && fault.random.chance(fault.percent / 100))
  const full = faults.filter((fault) => fault.isFull && accesses.some(({ method, path }) => method === 'statfs' && covers(fault, path)))
  if (acting.length + full.length === 0) return undefined
  return {
    ids: [...acting, ...full].map(({ id }) => id),
    delayMs: acting.reduce((sum, { delay = 0 }) => sum + delay, 0),
    errno: acting.find(({ errno }) => errno !== undefined)?.errno,
    isClose: accesses[0]?.method === 'flush',
    hidesFreeSpace: full.length > 0,
  }
}
