/**
 * `npm run oracle -- charts` edits charts at random, and compares the prediction of Troupe's check with what Helm does on a live cluster.
 * These two runs are the "halves" of a case. test/oracle/README.md has the options.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import type { Cluster } from '../../../src/library/index.js'
import { type Case, caseIn, chartsIn, writeCase } from './cases.js'
import { runCheck } from './check.js'
import { type Helm, helmAt } from './helm.js'
import { runLive, startLiveCluster } from './live.js'
import { forgetOutcome, type Half, readOutcome, recordOutcome } from './outcomes.js'
import { reportAgreement, reportLive } from './report.js'

const bothHalves: Half[] = ['live', 'check']

function parseOptions(args: string[]) {
  const { values } = parseArgs({
    args,
    options: {
      charts: { type: 'string' },
      helm: { type: 'string', multiple: true },
      out: { type: 'string' },
      seed: { type: 'string' },
      count: { type: 'string' },
      case: { type: 'string', multiple: true },
      only: { type: 'string' },
      again: { type: 'boolean' },
    },
  })
  const { seed = '1', count = '100', only, out } = values
  if (!out || !values.helm) throw new Error('charts needs --out and at least one --helm')
  if (!/^[1-9]\d*$/.test(count)) throw new Error(`--count must be a positive whole number, not "${count}"`)
  if (values.case && (values.seed || values.count)) throw new Error('--case cannot be combined with --seed or --count')
  const halves = bothHalves.filter((half) => !only || half === only)
  if (halves.length === 0) throw new Error(`--only must be live or check, not "${only}"`)
  if (halves.includes('live') && process.platform !== 'linux') throw new Error('the live half needs Linux')
  const names = values.case ?? Array.from({ length: Number(count) }, (_, i) => `${seed}-${i}`)
  const malformed = names.find((name) => !/^\w+-\d+$/.test(name))
  if (malformed !== undefined) throw new Error(`"${malformed}" is not SEED-NUMBER with a seed of letters and digits`)
  return { ...values, halves, helms: values.helm.map(helmAt), cases: names.map((name) => caseIn(resolve(out), name)) }
}

/** A case without an outcome is tried once more at the end. */
async function runLiveHalf(helm: Helm, cases: Case[]): Promise<void> {
  let cluster: Cluster | undefined
  for (const subject of [...cases, ...cases]) {
    if (readOutcome('live', helm, subject)) continue
    cluster ??= await startLiveCluster()
    try {
      recordOutcome('live', helm, subject, await runLive(cluster, helm, subject))
    } catch (error) {
      console.error(`${subject.name} ${helm.name} live: undecided: ${error.message}`)
      await cluster.stop()
      cluster = undefined
    }
  }
  await cluster?.stop()
}

async function runCheckHalf(helms: Helm[], cases: Case[]): Promise<void> {
  for (const subject of cases)
    for (const helm of helms) if (!readOutcome('check', helm, subject)) recordOutcome('check', helm, subject, await runCheck(helm, subject))
}

/** Runs the comparison, and resolves with whether it meets the goals in report.ts. */
export async function compareCharts(args: string[]): Promise<boolean> {
  const { charts, helms, cases, halves, again } = parseOptions(args)
  for (const subject of cases.filter(({ description }) => !existsSync(description))) {
    if (!charts) throw new Error(`${subject.folder} does not exist yet, so --charts is needed`)
    writeCase(subject, chartsIn(resolve(charts)), helms[0])
  }
  if (again) for (const half of halves) for (const helm of helms) for (const subject of cases) forgetOutcome(half, helm, subject)
  // Helm sleeps for much of a live run, so the Helm versions run in parallel, each with its own cluster.
  if (halves.includes('live')) await Promise.all(helms.map((helm) => runLiveHalf(helm, cases)))
  if (halves.includes('check')) await runCheckHalf(helms, cases)
  const agrees = !halves.includes('check') || reportAgreement(helms, cases)
  return helms.map((helm) => reportLive(helm, cases)).every(Boolean) && agrees
}
