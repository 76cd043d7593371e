/** Windows refuses to rename, replace or remove a file while another program has it open, as virus scanners and indexers do briefly. */
import { renameSync } from 'node:fs'
import { rename } from 'node:fs/promises'

const inUseCodes = ['EPERM', 'EACCES', 'EBUSY']
/** About five seconds in all. */
const pausesMs = [10, 20, 50, 100, 200, 400, 800, 1600, 1600]

const isInUse = (error: unknown): boolean => inUseCodes.includes((error as NodeJS.ErrnoException).code ?? '')

/** Repeats a file operation while the file is in use, and then rejects with the last error. Other systems get one attempt. */
export async function retryWhileInUse(operation: () => Promise<void>): Promise<void> {
  for (const pauseMs of process.platform === 'win32' ? pausesMs : []) {
    try {
      return await operation()
    } catch (error) {
      if (!isInUse(error)) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
  return operation()
}

export const renameWhenFree = (from: string, to: string): Promise<void> => retryWhileInUse(() => rename(from, to))

/** Like renameWhenFree(), but it blocks the thread while it waits. */
export function renameWhenFreeSync(from: string, to: string): void {
  for (const pauseMs of process.platform === 'win32' ? pausesMs : []) {
    try {
      renameSync(from, to)
      return
    } catch (error) {
      if (!isInUse(error)) throw error
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs)
  }
  renameSync(from, to)
}
