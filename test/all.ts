/**
 * Runs test files. docs/contributing.md describes the arguments. Each file is a plain Node process, because tap's own runner adds a loader
 * hook that costs more than most files do.
 */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { affectedFiles, changedPaths, checkoutPaths, DependencyGraph } from './runner/affected.js'
import { defaultSuites, readCatalog, saveTimes, selectFiles, type TestFile } from './runner/catalog.js'
import { openPassedLog, type PassedLog } from './runner/passed-log.js'
import { type FileResult, runFile } from './runner/run-file.js'
import { runScheduled } from './runner/schedule.js'
import { summarize } from './runner/summary.js'

const root = join(import.meta.dirname, '../..')
const testDir = join(root, 'test')
const skipsFail = Boolean(process.env['TROUPE_REQUIRE_TOOLS'])
const options = {
  default: { type: 'string', multiple: true },
  since: { type: 'string' },
  resume: { type: 'string' },
  list: { type: 'boolean' },
  'save-times': { type: 'boolean' },
} as const

function chooseFiles(names: readonly string[], since: string | undefined): TestFile[] {
  const catalog = readCatalog(testDir)
  const files = selectFiles(catalog, names)
  if (since === undefined) return files
  const changed = changedPaths(root, since)
  const graph = new DependencyGraph(root, [...checkoutPaths(root), ...changed])
  const affected = affectedFiles(graph, files, changed)
  console.error(`The changes since ${since} can affect ${affected.length} of ${files.length} test files.`)
  return affected
}

function withoutPassed(files: readonly TestFile[], log: PassedLog): TestFile[] {
  const remaining = files.filter(({ file }) => !log.has(file))
  console.error(`${files.length - remaining.length} of ${files.length} test files passed in an earlier run, and are left out.`)
  return remaining
}

async function runAll(files: readonly TestFile[], log: PassedLog | undefined): Promise<FileResult[]> {
  const results: FileResult[] = []
  await runScheduled(files, Math.min(availableParallelism(), 8), async (file) => {
    const result = await runFile(import.meta.dirname, file)
    const { failures, seconds, cpuSeconds } = result
    results.push(result)
    if (summarize([result], skipsFail).ok) log?.add(file)
    const times = `${seconds} s${cpuSeconds ? `, ${cpuSeconds} s of CPU` : ''}`
    console.log(`${failures.length > 0 ? 'FAIL' : 'ok  '} ${results.length}/${files.length} ${file} (${times})`)
    for (const failure of failures.slice(0, 10)) console.log(failure.replaceAll(/^/gm, '     '))
  })
  return results
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  const defaults = values.default ?? defaultSuites(values.since !== undefined)
  const chosen = chooseFiles(positionals.length > 0 ? positionals : defaults, values.since)
  const log = values.resume === undefined ? undefined : openPassedLog(values.resume, root)
  const files = log ? withoutPassed(chosen, log) : chosen
  if (values.list) {
    if (values['save-times']) throw new Error('--list runs nothing, so there are no times to save')
    for (const file of files) console.log(Object.values(file).join('\t'))
    return 0
  }
  const results = await runAll(files, log)
  const complete = results.filter(({ failures, skips }) => failures.length + skips.length === 0)
  if (values['save-times']) saveTimes(testDir, complete)
  const { text, ok } = summarize(results, skipsFail)
  console.log(text)
  return ok ? 0 : 1
}

process.exitCode = await main().catch((error) => {
  console.error(error.message)
  return 2
})
