/** Runs cases on the real controllers and through the check, and grades the check. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { caseNamed } from './cases.js'
import { Hosting } from './hosting.js'
import { liveVerdicts, type Verdict } from './live.js'
import { type Prediction, predict } from './prediction.js'
import type { Case, Tool } from './tool.js'

export const grades = ['agree', 'unsupported', 'false pass', 'false finding', 'inconclusive', 'no verdict'] as const

export interface Comparison {
  readonly name: string
  readonly grade: (typeof grades)[number]
  readonly detail: string
}

export interface Settings {
  /** The folder that keeps the controllers' verdicts. Default: none are kept. */
  readonly cache?: string | undefined
  /** A folder in which to leave the repositories and the controllers' logs. */
  readonly out?: string | undefined
  /** Only fills the cache, and compares nothing. */
  readonly isLiveOnly?: boolean | undefined
  readonly onProgress?: (line: string) => void
}

export const agrees = ({ grade }: Comparison): boolean => grade === 'agree' || grade === 'unsupported'

export async function compareCases(tool: Tool, names: readonly string[], settings: Settings = {}): Promise<Comparison[]> {
  const { out, onProgress = () => {} } = settings
  const folder = realpathSync(mkdtempSync(join(out ?? tmpdir(), 'troupe-gitops-')))
  const hosting = new Hosting(folder)
  process.env['XDG_CACHE_HOME'] = join(folder, 'downloads')
  try {
    const origin = await hosting.start()
    const cases = names.map((name) => caseNamed(tool, name, origin))
    const cache = settings.cache ?? join(folder, 'verdicts')
    const verdicts = await liveVerdicts(cases, { tool, hosting, folder: join(folder, 'controllers'), cache, onProgress })
    const comparisons: Comparison[] = []
    for (const [subject, verdict] of settings.isLiveOnly ? [] : verdicts) {
      const comparison = { name: subject.name, ...(await compareOne(subject, verdict, hosting)) }
      onProgress(`${subject.name} (${subject.id}): ${comparison.grade}${agrees(comparison) ? '' : `: ${comparison.detail}`}`)
      comparisons.push(comparison)
    }
    return comparisons
  } finally {
    hosting.stop()
    if (!out) rmSync(folder, { recursive: true, force: true })
  }
}

async function compareOne(subject: Case, verdict: Verdict | Error, hosting: Hosting): Promise<Omit<Comparison, 'name'>> {
  if (verdict instanceof Error) return { grade: 'no verdict', detail: verdict.message }
  try {
    return gradeOf(verdict, await predict(subject, hosting), subject.isUnsupported)
  } catch (error) {
    return { grade: 'inconclusive', detail: `the check threw: ${error.message}` }
  }
}

/** A pass with other objects than the cluster has is a false pass. */
function gradeOf(verdict: Verdict, { outcome, detail, objects }: Prediction, isUnsupported = false): Omit<Comparison, 'name'> {
  const live = verdict.succeeded ? 'the sync succeeds' : `the sync fails: ${verdict.detail}`
  if (outcome === 'inconclusive') return { grade: isUnsupported ? 'unsupported' : 'inconclusive', detail: `${detail}; ${live}` }
  if (outcome === 'failed') return { grade: verdict.succeeded ? 'false finding' : 'agree', detail }
  if (!verdict.succeeded) return { grade: 'false pass', detail: live }
  const differences = [
    ...objects.filter((one) => !verdict.objects.includes(one)).map((one) => `only the check has ${one}`),
    ...verdict.objects.filter((one) => !objects.includes(one)).map((one) => `only the cluster has ${one}`),
  ]
  return { grade: differences.length > 0 ? 'false pass' : 'agree', detail: differences.join(', ') }
}
