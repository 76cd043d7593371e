/** Runs a short command to find out what this machine can do. */
import type { ChildProcess } from 'node:child_process'
import { timedOut, trialTimeoutMs } from '../trial-timeout.js'

export interface TrialResult {
  readonly output: string
  /** The first line of the error output, or else how the command ended. Empty on success. */
  readonly failure: string
  readonly isTimeout: boolean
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
      end(timedOut(what, timeoutMs), true)
    }, timeoutMs)
    function end(failure: string, isTimeout = false): void {
      clearTimeout(timer)
      resolve({ output, failure, isTimeout })
    }
    child.on('error', ({ message }) => end(message))
    child.once('close', (code, signal) => end(code === 0 ? '' : errors.trim().split('\n')[0] || `ended with ${signal ?? code}`))
  })
}
