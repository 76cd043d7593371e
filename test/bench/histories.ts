/**
 * Reading and checking a history of 100,000 operations by 20 workers on one key, of which 5% fail or have an unknown outcome. Each is
 * checked in a new process. The goal is 5 s and 512 MiB.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { check, generate, workloads } from '../faults/history-support.js'
import { runProgram } from './child.js'
import { report } from './report.js'

/** The share of reads. It is small where a read returns everything, so that the history stays within its size limit. */
const reads = { register: 0.3, appends: 0.0004, 'puts and appends': 0.3, set: 0.0004, counter: 0.3, 'mixed counter': 0.3, queue: 0.45 }

function write(name: string, path: string): void {
  const events = generate(workloads[name], 1, { operations: 100_000, workers: 20, reads: reads[name], unknown: 0.05 })
  writeFileSync(path, events.map((event) => JSON.stringify(event)).join('\n'))
}

async function measure(name: string, path: string): Promise<void> {
  const startedAt = performance.now()
  const { outcome, reasons } = await check(workloads[name].model, [readFileSync(path, 'utf8')])
  if (outcome !== 'passed') throw new Error(`The history "${name}" did not pass: ${reasons.join('; ')}`)
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  report({ bench: 'histories', what: `${name}: time`, unit: 'ms' }, [performance.now() - startedAt])
  report({ bench: 'histories', what: `${name}: CPU time`, unit: 'ms' }, [(userCPUTime + systemCPUTime) / 1000])
  report({ bench: 'histories', what: `${name}: peak memory`, unit: 'MiB' }, [maxRSS / 1024])
}

async function main(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-histories-'))
  try {
    for (const name of Object.keys(reads))
      for (const task of ['write', 'measure'])
        await runProgram('histories', [task, name, join(folder, 'history.jsonl')], (line) => process.stdout.write(`${line}\n`), 300_000)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const [task, name, path] = process.argv.slice(2)
await ({ write, measure }[task] ?? main)(name, path)
