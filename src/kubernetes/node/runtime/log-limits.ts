/** When a container's log is rotated, and how many files are kept, counting the current one. */
export interface LogLimits {
  readonly fileBytesMax: number
  readonly filesMax: number
}

/** The kubelet's containerLogMaxSize and containerLogMaxFiles. */
export const defaultLogLimits: LogLimits = { fileBytesMax: 10 * 2 ** 20, filesMax: 5 }
