/** `troupe merge`: combines the results of the shards of a hunt or a chaos search, and reports them like the result of one whole search. */
import { readFile, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { formatPlan } from '../../faults/plan/plan.js'
import { htmlOf } from '../../faults/verdicts/report/html.js'
import { junitOf } from '../../faults/verdicts/report/junit.js'
import type { Block } from '../../faults/verdicts/report/model.js'
import { mergeSearches, readSearchReport } from '../../finders/chaos/shards.js'
import { searchReport } from '../../finders/chaos/tries/report.js'
import { failureOf } from '../../finders/chaos/tries/simulation.js'
import type { ChaosSearchReport } from '../../finders/chaos/types.js'
import { mergeHunts } from '../../finders/hunt/search/shards.js'
import { readHuntResult } from '../../finders/hunt/stored-result.js'
import type { HuntResult } from '../../finders/hunt/types.js'
import { writeText } from '../../kernel/trace/drivers/save.js'
import { unreadable } from '../../kubernetes/client/drivers/user-file.js'
import { exitCodeByOutcome } from '../exit-codes.js'
import { HuntOutput } from '../hunt-output.js'
import { printReport, reportFileBlock } from '../report-output.js'
import { makeFolders } from './hunt.js'

interface MergeFlags {
  readonly out: string
  readonly report?: string
  readonly junit?: string
  readonly json?: boolean
  readonly verbose?: boolean
}

/** One of `hunt` and `search` is set. */
interface Input {
  readonly file: string
  readonly hunt: HuntResult | undefined
  readonly search: ChaosSearchReport | undefined
}

const resultName = 'hunt-result.json'
const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot merge the results: ${problem}`)

/** A result does not record the flags of its hunt. */
const replayOfShards = (planFile: string): string =>
  `troupe hunt --plan ${shellOf(process).word(planFile)}, followed by the manifests, workload and operator of the shards`

export async function merge(flags: MergeFlags, paths: readonly string[]): Promise<number> {
  const { out, report = join(out, 'report.html'), junit } = flags
  const inputs = (await Promise.all(paths.map(readResult))).flat()
  const hunts = inputs.flatMap(({ hunt }) => hunt ?? [])
  const searches = inputs.flatMap(({ search }) => search ?? [])
  if (inputs.length === 0) throw new CodedError('FileUnusable', 'Cannot merge the results: no shard has left one')
  if (hunts.length > 0 && searches.length > 0) throw invalid('some are of a hunt, and some of a chaos search')
  for (const output of [join(out, resultName), report, ...(junit ? [junit] : [])]) {
    const file = await realpath(output).catch(() => undefined)
    if (inputs.some((input) => input.file === file)) throw invalid(`"${output}" is a shard's result, and would be overwritten`)
  }
  await makeFolders(out, report, junit)
  if (searches.length > 0) return reportSearch({ ...flags, report }, searches)
  const result = mergeHunts(hunts)
  const output = new HuntOutput({ resultFile: join(out, resultName), replayCommand: replayOfShards })
  await output.save(result, report, junit)
  output.print(result, flags, report)
  return exitCodeByOutcome[result.outcome]
}

/**
 * Reads a shard's result from a file or folder. A shard that ended early leaves no file or an empty one. That gives an empty list, and the
 * merge then reports the shard as missing.
 */
async function readResult(path: string): Promise<Input[]> {
  const fail = (error: unknown): never => {
    throw unreadable(path, messageOf(error))
  }
  const file = (await stat(path).catch(fail)).isDirectory() ? join(path, resultName) : path
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? '' : fail(error)))
  if (text.trim() === '') {
    process.stderr.write(`Warning: "${path}" holds no result\n`)
    return []
  }
  // The report that --json adds describes one shard only.
  const { report: _, ...result } = Object(await Promise.resolve(text).then(JSON.parse).catch(fail))
  const hunt = readHuntResult(result)
  const search = readSearchReport(result)
  if (!hunt && !search) throw unreadable(file, 'it is neither the result of a hunt nor the --json output of a chaos search')
  return [{ file: await realpath(file).catch(() => file), hunt, search }]
}

async function reportSearch(flags: MergeFlags & { readonly report: string }, shards: readonly ChaosSearchReport[]): Promise<number> {
  const { out, report, junit } = flags
  const merged = mergeSearches(shards)
  const { search } = merged
  const failed = shards.filter((shard) => shard.search.outcome === 'failed')
  const plans = [
    ...new Set(failed.map((shard) => formatPlan(shard.shrunk?.plan ?? failureOf(shard.search.simulation)?.plan ?? shard.plan))),
  ]
  const fileOf = (i: number): string => join(out, `finding-${i + 1}.json`)
  for (const [i, plan] of plans.entries()) await writeText(fileOf(i), `${plan}\n`)
  const shown = searchReport(merged, search, { shrunk: merged.shrunk })
  await writeText(report, htmlOf(shown))
  if (junit) await writeText(junit, junitOf(shown))
  const planFiles: Block = { title: 'Plans', lines: plans.map((_, i) => fileOf(i)), form: 'verbatim' }
  printReport(shown, merged, flags, [planFiles, reportFileBlock(report)])
  return exitCodeByOutcome[search.outcome]
}
