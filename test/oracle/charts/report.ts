/** Prints the recorded outcomes of Helm and of Troupe's check, and compares them with the goals. */
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Case } from './cases.js'
import { checkCommand } from './check.js'
import type { Helm } from './helm.js'
import { helmFails } from './live.js'
import { readOutcome } from './outcomes.js'

/** The share of cases in which the check must agree with Helm, and the share that Helm must fail for the comparison to be meaningful. */
const goalPercent = { agreeing: 98, failing: 30 }
/** In fewer cases, the share of failures varies too much to have a goal. */
const fullRun = 100

function agrees(helm: Helm, subject: Case): boolean {
  const live = readOutcome('live', helm, subject)
  return live !== undefined && readOutcome('check', helm, subject)?.outcome === (live.outcome === 'passed' ? 'passed' : 'failed')
}

function printDisagreement(helm: Helm, subject: Case): void {
  const [live, check] = [readOutcome('live', helm, subject), readOutcome('check', helm, subject)]
  console.log(`${subject.name} with Helm ${helm.name}, ${readFileSync(subject.description, 'utf8').trim()}
    live:  ${live ? `${live.command} ${live.outcome} ${live.detail.slice(0, 600)}` : 'undecided'}
    check: ${check ? `${check.outcome} ${check.detail.slice(0, 600)}` : 'not run'}
    ${checkCommand(helm, subject)}
    npm run oracle -- charts --out ${dirname(subject.folder)} --helm ${helm.path} --case ${subject.name} --again\n`)
}

/** Returns whether every case has an outcome, and Helm fails enough of them. */
export function reportLive(helm: Helm, cases: Case[]): boolean {
  const results = cases.map((subject) => readOutcome('live', helm, subject))
  const counts = ['failed', 'stuck', 'unconverged', 'passed', undefined].map(
    (outcome) => `${results.filter((live) => live?.outcome === outcome).length} ${outcome ?? 'undecided'}`,
  )
  const failing = results.filter(helmFails).length
  console.log(`Helm ${helm.name} fails ${failing} of ${cases.length} (goal: ${goalPercent.failing} of ${fullRun}): ${counts.join(', ')}`)
  return !results.includes(undefined) && (cases.length < fullRun || 100 * failing >= goalPercent.failing * cases.length)
}

/** Returns whether enough cases agree under every Helm. */
export function reportAgreement(helms: Helm[], cases: Case[]): boolean {
  for (const subject of cases) for (const helm of helms) if (!agrees(helm, subject)) printDisagreement(helm, subject)
  const agreeing = (some: Helm[]) => cases.filter((subject) => some.every((helm) => agrees(helm, subject))).length
  const byHelm = helms.map((helm) => `${agreeing([helm])} with Helm ${helm.name}`).join(', ')
  console.log(`The check agrees on ${agreeing(helms)} of ${cases.length} (goal: ${goalPercent.agreeing} %): ${byHelm}`)
  return 100 * agreeing(helms) >= goalPercent.agreeing * cases.length
}
