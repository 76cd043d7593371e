/**
 * The log that lets a run of several hours continue after a failure or an interruption. Each line has a test file that passed, the Node
 * version and the commit, separated by tabs. A file counts as passed on that Node version, whatever has been committed since.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, readFileSync } from 'node:fs'

export interface PassedLog {
  has(file: string): boolean
  add(file: string): void
}

/** Creates the file if it does not exist. */
export function openPassedLog(path: string, checkout: string): PassedLog {
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: checkout, encoding: 'utf8' }).trim()
  const rows = readFileSync(path, { encoding: 'utf8', flag: 'a+' })
    .split('\n')
    .map((line) => line.split('\t'))
  const passed = new Set(rows.filter(([, node]) => node === process.version).map(([file]) => file))
  return {
    has: (file) => passed.has(file),
    add: (file) => appendFileSync(path, `${file}\t${process.version}\t${commit}\n`),
  }
}
