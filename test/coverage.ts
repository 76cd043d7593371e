/** `npm run coverage`: runs all.ts under c8, which package.json configures, and prints and saves the coverage of each folder of src/. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { coverageTable } from './runner/coverage-table.js'

const summaryFile = 'coverage/coverage-summary.json'
const runner = ['dist/test/all.js', ...process.argv.slice(2)]
const run = (args: string[], stdout: 'inherit' | 'ignore') =>
  spawnSync(process.execPath, args, { stdio: ['ignore', stdout, 'inherit'] }).status ?? 1

// A wrong argument ends the run here, before the previous report is deleted.
process.exitCode = run([...runner, '--list'], 'ignore')
if (process.exitCode === 0) {
  rmSync('coverage', { recursive: true, force: true })
  process.exitCode = run([createRequire(import.meta.url).resolve('c8/bin/c8.js'), process.execPath, ...runner], 'inherit')
  rmSync('coverage/tmp', { recursive: true, force: true })
  // c8 also writes its report when tests have failed.
  if (existsSync(summaryFile)) {
    const table = coverageTable(JSON.parse(readFileSync(summaryFile, 'utf8')), resolve('src'))
    writeFileSync('coverage/by-folder.md', `${table}\n`)
    console.log(`\n${table}`)
  }
}
