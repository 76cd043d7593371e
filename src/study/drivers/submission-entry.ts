/** The entry point of the child process that runs one grading job for a submission. confinement.ts starts the process. */
import Module, { syncBuiltinESMExports } from 'node:module'
import threads from 'node:worker_threads'
import { CodedError, codeOf, messageOf, toWire } from '../../base/errors.js'
import { registerHook } from '../../nodejs/user-module.js'
import type { ConfinedResult, Report } from './confinement.js'
import type { Job } from './grader.js'
import { isPath } from './lesson-files.js'
import { type Counters, performJob } from './perform-job.js'

const reportMs = 200

const send = process.send?.bind(process) as (report: Report) => void
const counts = { turns: 0, runs: 0, failures: 0 }
let reportAt = 0

const counters: Counters = {
  turn() {
    counts.turns++
    if (performance.now() < reportAt) return
    reportAt = performance.now() + reportMs
    send({ counts })
  },
  runs: (count) => void (counts.runs = count),
  failure() {
    counts.failures++
    send({ counts })
  },
}

/** Threads are forbidden, because a worker thread could run outside the permission model. */
function forbidThreads(): void {
  function refuse(): never {
    throw new Error('A submission cannot start a thread')
  }
  Object.assign(threads, { Worker: refuse })
  Object.assign(Module, { register: refuse })
  syncBuiltinESMExports()
}

function resultOf(error: unknown): ConfinedResult {
  const { code, permission, resource } = ((error as Error | undefined)?.cause ?? {}) as Record<string, string | undefined>
  if (codeOf(error) === undefined) return crashed(error)
  if (code !== 'ERR_ACCESS_DENIED') return { error: toWire(error) }
  const what = resource ? ` Denied: ${resource}.` : ''
  const message = `${messageOf(error).replace(/\.? Use --allow.*/, '')}. When a class is graded, code can only read its own files.${what}`
  return { error: toWire(new CodedError('FileUnusable', message)), denied: permission === 'FileSystemRead' ? resource : undefined }
}

const crashed = (error: unknown): ConfinedResult => ({
  checked: { outcome: 'failed', summary: `The code ended its process: ${messageOf(error)}` },
})

/**
 * Reports that the scenario was denied a file. The scenario is the teacher's code, so the denial does not count against the submission. The
 * parent ends this process when it receives the first result.
 */
function reportDenial(error: unknown): void {
  const { code, permission, resource } = (error ?? {}) as Record<string, string | undefined>
  if (code === 'ERR_ACCESS_DENIED' && permission === 'FileSystemRead') send({ result: { deniedToScenario: resource } })
}

process.on('disconnect', () => process.exit())
process.on('uncaughtException', (error) => send({ result: crashed(error) }))
registerHook()
if (process.permission?.has('worker')) forbidThreads()
const job = JSON.parse(process.argv[2] as string) as Job
send({ result: await performJob(job, counters, isPath(job.lab ?? '') ? reportDenial : undefined).catch(resultOf) })
