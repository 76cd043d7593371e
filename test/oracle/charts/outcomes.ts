/**
 * A comparison has two halves: Helm on a live cluster, and Troupe's check. Each outcome is saved in the folder of its case, so that a run
 * can resume and the halves can run separately.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Case } from './cases.js'
import type { CheckOutcome } from './check.js'
import type { Helm } from './helm.js'
import type { LiveOutcome } from './live.js'

interface Outcomes {
  live: LiveOutcome
  check: CheckOutcome
}

export type Half = keyof Outcomes

const pathOf = (half: Half, helm: Helm, { folder }: Case) => join(folder, `${half}-${helm.name}.json`)

export function readOutcome<H extends Half>(half: H, helm: Helm, subject: Case): Outcomes[H] | undefined {
  const path = pathOf(half, helm, subject)
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined
}

export function recordOutcome<H extends Half>(half: H, helm: Helm, subject: Case, result: Outcomes[H]): void {
  const path = pathOf(half, helm, subject)
  writeFileSync(`${path}.new`, `${JSON.stringify(result)}\n`)
  renameSync(`${path}.new`, path)
  console.error(`${subject.name} ${helm.name} ${half}: ${result.outcome}`)
}

export const forgetOutcome = (half: Half, helm: Helm, subject: Case): void => rmSync(pathOf(half, helm, subject), { force: true })
