/** The entry point of the child process that runs one grading job for a submission. confinement.ts starts the process. */
import { once } from 'node:events'
import Module from 'node:module'
import process from 'node:process'
import { CodedError, codeOf, messageOf, toWire } from '../../base/errors.js'
import { registerHook } from '../../base/platform/user-module.js'
import type { ConfinedResult, Order, Report } from './confinement.js'
import type { Job } from './grader.js'
import { isPath } from './lesson-files.js'
import { lockDown } from './lockdown.js'
import { type Counters, performJob } from './perform-job.js'
import * as hooks from './submission-hooks.js'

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

function limitImports(ownPaths: readonly string[]): void {
  hooks.initialize(ownPaths)
  const { registerHooks } = Module as { registerHooks?: (hooks: object) => void }
  if (registerHooks) registerHooks({ resolve: hooks.resolve, load: hooks.load })
  else Module.register(new URL('./submission-hooks.js', import.meta.url), { data: ownPaths })
}

/** Returns the set to which the name of each environment variable is added when it is read. */
function recordVariables(): Set<string> {
  const names = new Set<string>()
  // biome-ignore lint/plugin: this process may not start child processes.
  process.env = new Proxy(process.env, {
    get(variables, name) {
      if (typeof name === 'string' && Object.hasOwn(variables, name)) names.add(name)
      return Reflect.get(variables, name)
    },
  })
  return names
}

function resultOf(error: unknown): ConfinedResult {
  const { code, permission, resource } = ((error as Error | undefined)?.cause ?? {}) as Record<string, string | undefined>
  if (codeOf(error) === undefined) return crashed(error)
  if (code !== 'ERR_ACCESS_DENIED') return { error: toWire(error) }
  const what = resource ? ` Denied: ${resource}.` : ''
  const message = `${messageOf(error).replace(/\.? Use --allow.*/, '')}. Code that is graded can only read its own files.${what}`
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

async function describeLab(job: Job): Promise<ConfinedResult> {
  const variables = recordVariables()
  return { ...(await performJob(job, counters)), variables: [...variables] }
}

function testSubmission({ job, ownPaths, labVariables }: Order): Promise<ConfinedResult> {
  limitImports(ownPaths)
  const onScenarioError = isPath(job.lab ?? '') ? reportDenial : undefined
  return performJob(job, counters, { beforeSolution: () => lockDown(labVariables), onScenarioError })
}

process.on('disconnect', () => process.exit())
process.on('uncaughtException', (error) => send({ result: crashed(error) }))
const [order] = (await once(process, 'message')) as [Order]
registerHook()
send({ result: await (order.job.type === 'lab' ? describeLab(order.job) : testSubmission(order)).catch(resultOf) })
