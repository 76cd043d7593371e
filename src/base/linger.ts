/** How long a relay goes on delivering input after its sender has closed normally. */

export const lingerMsMax = 300_000

const lingerMsMin = 1_000
const slowReaderBytesPerMs = 4

/**
 * How long to wait for a peer to close, once all input has been written to it. Node cannot see how much the kernel still holds, and the
 * kernel discards that if the peer writes to a closed socket. So the wait is the time that a slow reader needs for everything.
 */
export function lingerMs(bytesWritten: number): number {
  return Math.min(lingerMsMax, lingerMsMin + Math.ceil(bytesWritten / slowReaderBytesPerMs))
}
