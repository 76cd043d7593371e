/** A trial of the machine that times out shows only that the machine is slow, so it gets no advice to repair anything. */

/** A first trial may have to wait for kernel modules to load. */
export const trialTimeoutMs = 60_000

export const timedOut = (what: string, timeoutMs: number = trialTimeoutMs): string => `${what} timed out after ${timeoutMs / 1000} s`
export const timeoutAdvice = 'Try again when the machine is less busy. If it times out again, look for a program that hangs'
