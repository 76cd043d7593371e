/**
 * Lists the lines of the mutation benchmark's areas that no run of `everything` reaches. They show which inputs the search lacks. A line
 * counts if a statement inside a function begins on it, and is unreached if one of those never ran. Run it in the checkout's root.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { grouped } from '../../../src/base/lists.js'
import { nodesIn, ts } from './assertions.js'
import { build, commitOf, inTemporaryCopy } from './copy.js'
import { runCold, searchRuns } from './simulated.js'
import { parseAreas } from './sites.js'

const { values } = parseArgs({ options: { revision: { type: 'string', default: 'HEAD' }, seconds: { type: 'string', default: '60' } } })
const budget = Number(values.seconds)
if (!(budget > 0)) throw new Error('Usage: [--revision COMMIT] [--seconds N]')

/** Drops the other scripts from V8's files, because c8 takes a minute to match hundreds of patterns against them. */
function keepOnly(raw, urls) {
  for (const file of readdirSync(raw).map((name) => join(raw, name))) {
    const { result } = JSON.parse(readFileSync(file, 'utf8'))
    writeFileSync(file, JSON.stringify({ result: result.filter(({ url }) => urls.has(url)) }))
  }
}

/** Returns the results of the runs, and c8's report on the files by their absolute paths. */
async function runWithCoverage(folder, files) {
  build(folder, '--only=modules')
  const raw = join(folder, 'coverage/tmp')
  const { results, isOutOfTime, crash } = await runCold({ folder, mutants: [], runs: searchRuns, budget }, { NODE_V8_COVERAGE: raw })
  if (isOutOfTime || crash) throw new Error(`The simulator does not work: ${crash ?? 'it hangs'}`)
  const c8 = createRequire(import.meta.url).resolve('c8/bin/c8.js')
  keepOnly(raw, new Set(files.map((file) => pathToFileURL(join(folder, 'dist', file.replace(/\.ts$/, '.js'))).href)))
  execFileSync(process.execPath, [c8, 'report', '--all=false', '--reporter=json', `--temp-directory=${raw}`], { cwd: folder })
  return { results, report: JSON.parse(readFileSync(join(folder, 'coverage/coverage-final.json'), 'utf8')) }
}

const isStep = (node) => ts.isStatement(node) && !ts.isBlock(node) && !ts.isFunctionDeclaration(node) && !ts.isSourceFile(node.parent)
const compare = (a, b) => a.line - b.line || a.column - b.column

/** Maps each line that counts to whether it was reached. c8 counts whole lines, and its branches show the parts of one that never ran. */
function linesOf({ source, asserting }, { s: lineCounts, b: branchCounts, branchMap }) {
  const skipped = Object.entries(branchMap).flatMap(([id, { loc }]) => (branchCounts[id][0] === 0 ? [loc] : []))
  const lines = new Map()
  for (const statement of nodesIn(source).filter((node) => isStep(node) && !asserting.has(node))) {
    const { line, character } = source.getLineAndCharacterOfPosition(statement.getStart())
    const at = { line: line + 1, column: character }
    const hasRun = lineCounts[line] > 0 && !skipped.some(({ start, end }) => compare(start, at) <= 0 && compare(at, end) < 0)
    lines.set(at.line, hasRun && lines.get(at.line) !== false)
  }
  return [...lines].sort(([a], [b]) => a - b)
}

/** Joins unreached lines that have no reached one between them, as in '12-19, 40'. */
function rangesOf(lines) {
  const ranges = []
  for (const [i, [line, isReached]] of lines.entries()) {
    if (isReached) continue
    if (lines[i - 1]?.[1] === false) ranges.at(-1)[1] = line
    else ranges.push([line])
  }
  return ranges.map((range) => range.join('-')).join(', ')
}

function shareOf(lines) {
  const reached = lines.filter(([, isReached]) => isReached).length
  return `${reached} of ${lines.length} lines reached (${Math.floor((100 * reached) / lines.length)} %)`
}

const commit = commitOf(values.revision)
await inTemporaryCopy(commit, async (folder) => {
  const parsed = await parseAreas(folder)
  const paths = parsed.map(({ file }) => file)
  const { results, report } = await runWithCoverage(folder, paths)
  const files = parsed.map((one) => ({ ...one, lines: linesOf(one, report[join(folder, one.file)]) }))
  for (const { spec, ok, message } of results) if (!ok) console.error(`Seed ${spec.seed} failed: ${message}`)
  console.log(`${results.length} runs of commit ${commit.slice(0, 8)}: ${shareOf(files.flatMap(({ lines }) => lines))}`)
  for (const [area, ofArea] of grouped(files, ({ area }) => area)) {
    console.log(`\n${area}: ${shareOf(ofArea.flatMap(({ lines }) => lines))}`)
    for (const { file, lines } of ofArea) if (rangesOf(lines)) console.log(`  ${file}: ${rangesOf(lines)}`)
  }
})
