/**
 * Runs one tier of test files: `quick` for `npm test`, `full` for `npm run test:full`. Further arguments select files of either tier by
 * path prefix. Each file is a plain Node process, because tap's own runner adds a loader hook that costs more than most files do.
 */
import { availableParallelism } from 'node:os'
import { runFile } from './runner/run-file.js'
import { summarize } from './runner/summary.js'
import { exclusiveFiles, selectFiles } from './runner/tiers.js'

const [tier = 'quick', ...prefixes] = process.argv.slice(2)
const files = selectFiles(import.meta.dirname, tier, prefixes)
const total = files.length
const results = []

async function work(pending: string[]): Promise<void> {
  for (let file = pending.shift(); file; file = pending.shift()) {
    const result = await runFile(import.meta.dirname, file)
    results.push(result)
    console.log(`${result.failures.length > 0 ? 'FAIL' : 'ok  '} ${results.length}/${total} ${file} (${result.seconds} s)`)
    for (const failure of result.failures.slice(0, 10)) console.log(failure.replaceAll(/^/gm, '     '))
  }
}

const concurrent = files.filter((file) => !exclusiveFiles.includes(file))
// One more than there are cores, because many files spend time waiting for their cluster.
await Promise.all(Array.from({ length: Math.min(availableParallelism() + 1, 8) }, () => work(concurrent)))
await work(files.filter((file) => exclusiveFiles.includes(file)))
const { text, ok } = summarize(results, Boolean(process.env['TROUPE_REQUIRE_TOOLS']))
console.log(text)
process.exitCode = ok ? 0 : 1
