/** Where test processes find the pool of their run. */

/** Holds the pool's directory, which only its user can enter. It exists for as long as the pool runs. */
export const poolVariable = 'TROUPE_POOL'

/** By default only its creator and administrators can write to a named pipe. */
export const socketOf = (directory: string): string => (process.platform === 'win32' ? `\\\\.\\pipe\\${directory}` : `${directory}/socket`)
