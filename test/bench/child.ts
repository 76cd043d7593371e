/** Runs a benchmark in its own process, so that no measurement inherits another's heap and compiled code. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { entryIn } from './checkout.js'

/**
 * Runs dist/test/bench/NAME.js with `args` and passes each line of its stdout to `onLine`. Resolves if it exits with 0, and rejects
 * otherwise. Kills it after `timeoutMs`.
 */
export function runProgram(name: string, args: readonly string[], onLine: (line: string) => void, timeoutMs: number): Promise<void> {
  const program = fileURLToPath(new URL(`./${name}.js`, import.meta.url))
  const child = spawn(process.execPath, [program, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
    // Enlarge the thread pool as `troupe` does, so that the three replicas' fsyncs do not wait for each other.
    env: { ...process.env, UV_THREADPOOL_SIZE: process.env['UV_THREADPOOL_SIZE'] ?? '12' },
  })
  createInterface({ input: child.stdout }).on('line', onLine)
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => {
      clearTimeout(timer)
      if (code === 0) resolve()
      else reject(new Error(`Cannot run ${name}: it ended with ${signal ?? code}`))
    })
  })
}

const baseline = process.env['TROUPE_BENCH_BASELINE']
/** The package's entry in this build and, with `--baseline`, in that one. */
export const entries = [new URL('../../src/library/index.js', import.meta.url), ...(baseline ? [entryIn(baseline)] : [])]

/** Runs a program with each of `entries` as its first argument, in turns. Returns the JSON lines of this build and of the baseline. */
export async function alternate(name: string, args: readonly string[], { warmUps, samples }) {
  const runs = [[], []]
  for (let i = -warmUps; i < samples; i++)
    for (const [side, { href }] of entries.entries())
      await runProgram(name, [href, ...args], (line) => i < 0 || runs[side].push(JSON.parse(line)), 300_000)
  return runs
}
