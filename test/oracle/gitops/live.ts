/** Has the real controllers sync both commits of each case. This is the reference, so it uses none of the check's code. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createLimiter } from '../../../src/base/limiter.js'
import { digestOf } from './cases.js'
import type { Hosting } from './hosting.js'
import { liveObjects } from './objects.js'
import { Testbed } from './testbed.js'
import type { Case, SyncResult, Tool } from './tool.js'

export interface Verdict extends SyncResult {
  readonly objects: readonly string[]
}

export interface LiveRun {
  readonly tool: Tool
  readonly hosting: Hosting
  /** For the controllers' files and logs. */
  readonly folder: string
  /** The folder that keeps verdicts between runs. */
  readonly cache: string
  readonly onProgress: (line: string) => void
}

const casesAtOnce = 16
const casesPerCluster = 50

/** Maps each case to its verdict, or to the error that prevented one. */
export async function liveVerdicts(cases: readonly Case[], run: LiveRun): Promise<Map<Case, Verdict | Error>> {
  const fileOf = ({ name }: Case): string => join(run.cache, `${digestOf(run.tool, name)}.json`)
  const errors = new Map<Case, Error>()
  const pending = cases.filter((subject) => !existsSync(fileOf(subject)))
  const limited = createLimiter(casesAtOnce)
  mkdirSync(run.cache, { recursive: true })

  async function record(testbed: Testbed, subject: Case): Promise<void> {
    try {
      const verdict = await verdictOf(testbed, subject, run)
      writeFileSync(fileOf(subject), JSON.stringify(verdict))
      run.onProgress(`${subject.name}: the sync ${verdict.succeeded ? 'succeeds' : `fails: ${verdict.detail}`}`)
    } catch (error) {
      errors.set(subject, error)
      run.onProgress(`${subject.name}: no verdict: ${error.message}`)
    }
  }

  while (pending.length > 0) {
    const testbed = await Testbed.start(run.folder)
    try {
      await run.tool.start(testbed)
      await Promise.all(pending.splice(0, casesPerCluster).map((subject) => limited(() => record(testbed, subject))))
    } finally {
      await testbed.stop()
    }
  }
  return new Map(cases.map((subject) => [subject, errors.get(subject) ?? JSON.parse(readFileSync(fileOf(subject), 'utf8'))]))
}

async function verdictOf(testbed: Testbed, subject: Case, { tool, hosting }: LiveRun): Promise<Verdict> {
  hosting.publish(subject)
  const first = await tool.sync(testbed, subject, hosting.commit(subject, subject.base), true)
  if (!first.succeeded) throw new Error(`the first commit does not sync: ${first.detail}`)
  const second = await tool.sync(testbed, subject, hosting.commit(subject, subject.next), false)
  return { ...second, objects: await liveObjects(testbed, subject.id) }
}
