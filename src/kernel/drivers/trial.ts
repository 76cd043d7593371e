/** Runs a short command to find out what this machine can do. One that times out shows only that the machine is slow. */
import type { ChildProcess } from 'node:child_process'

/** A first trial may have to wait for kernel modules to load. */
export const trialTimeoutMs = 60_000

export const timedOut = (what: string, timeoutMs: number = trialTimeoutMs): string => `${what} timed out after ${timeoutMs / 1000} s`
export const isTimeout = (problem: string): boolean => / timed out after /.test(problem)
export const timeoutAdvice = 'Try again when the machine is less busy. If it times out again, look for a program that hangs'

export interface TrialResult {
  readonly output: string
  /** The first line of the error output, or else how the command ended. Empty on success. */
  readonly failure: string
}

/** Kills the command at the timeout, and does not wait for its children to close their output. */
export function awaitTrial(what: string, child: ChildProcess, timeoutMs: number = trialTimeoutMs): Promise<TrialResult> {
  let output = ''
  let errors = ''
  child.stdout?.on('data', (chunk: Buffer) => (output += String(chunk)))
  child.stderr?.on('data', (chunk: Buffer) => (errors += String(chunk)))
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      child.kill('SIGKILL')
      for (const stream of child.stdio) stream?.destroy()
      end(timedOut(what, timeoutMs))
    }, timeoutMs)
    function end(failure: string): void {
      clearTimeout(timer)
      resolve({ output, failure })
    }
    child.on('error', ({ message }) => end(message))
    child.once('close', (code, signal) => end(code === 0 ? '' : errors.trim().split('\n')[0] || `ended with ${signal ?? code}`))
  })
}
