/** The suite, class and cost of each test file, from files.tsv. A file is named by its path under test/, without `.test.ts`. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const suites = [
  ...['quick', 'gate', 'simulation', 'mutants', 'versions', 'cluster', 'workloads', 'chaos', 'hunt'],
  ...['containers', 'images', 'hosts', 'etcd', 'upstream', 'addons', 'browser', 'docs', 'package', 'clients', 'windows', 'stock-linux'],
]

/**
 * The suites of a run that names none. The suites under QEMU and Wine run only when named. So do the graders' mutants, unless the run is
 * limited to what a change can affect.
 */
export function defaultSuites(isForChanges: boolean): string[] {
  const leftOut = ['stock-linux', 'windows', ...(isForChanges ? [] : ['mutants'])]
  return suites.filter((suite) => !leftOut.includes(suite))
}

/** `virtual` files only compute, `real` files wait in real time, and `alone` files do both or load every core. */
const classes = ['virtual', 'real', 'alone']

export interface Times {
  readonly seconds: number
  /** With the child processes that it waited for. Measured only on Linux. */
  readonly cpuSeconds: number
}

export interface TestFile extends Times {
  readonly file: string
  readonly suite: string
  readonly class: string
}

const tableIn = (testDir: string): string => join(testDir, 'runner/files.tsv')

export const pathsIn = (dir: string): string[] =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'))

/** A file that the table lacks runs alone in the quick suite, which is right for any file. */
export function readCatalog(testDir: string): TestFile[] {
  const files = pathsIn(testDir)
    .flatMap((path) => /^(.*)\.test\.ts$/.exec(path)?.[1] ?? [])
    .sort()
  const listed = new Map<string, TestFile>()
  const [, ...lines] = readFileSync(tableIn(testDir), 'utf8').trim().split('\n')
  for (const [i, line] of lines.entries()) {
    const [file, suite, timing, seconds = 0, cpuSeconds = 0] = line.trim().split(/\s+/)
    const problem =
      (!files.includes(file) && `there is no test file "${file}"`) ||
      (listed.has(file) && `"${file}" is listed twice`) ||
      (!suites.includes(suite) && `unknown suite "${suite}"`) ||
      (!classes.includes(timing) && `unknown class "${timing}"`)
    if (problem) throw new Error(`${tableIn(testDir)}:${i + 2}: ${problem}`)
    listed.set(file, { file, suite, class: timing, seconds: Number(seconds), cpuSeconds: Number(cpuSeconds) })
  }
  return files.map((file) => listed.get(file) ?? { file, suite: 'quick', class: 'alone', seconds: 0, cpuSeconds: 0 })
}

export function saveTimes(testDir: string, measured: readonly (Times & { file: string })[]): void {
  const lines = readCatalog(testDir).map((row) => {
    const { seconds, cpuSeconds } = measured.find(({ file }) => file === row.file) ?? row
    return [row.file, row.suite, row.class, seconds, cpuSeconds || row.cpuSeconds].join('\t')
  })
  writeFileSync(tableIn(testDir), `file\tsuite\tclass\tseconds\tcpuSeconds\n${lines.join('\n')}\n`)
}

/** Each name is a suite or else a path prefix: `cluster` is the suite, and `cluster/` the folder. */
export function selectFiles(catalog: readonly TestFile[], names: readonly string[]): TestFile[] {
  const filesOf = (name: string): TestFile[] => {
    const prefix = name.replace(/^test\/|\.test\.ts$/g, '')
    const matches = (file: string) => (name.endsWith('.test.ts') ? file === prefix : file.startsWith(prefix))
    const found = catalog.filter(({ file, suite }) => (suites.includes(name) ? suite === name : matches(file)))
    if (found.length === 0)
      throw new Error(`"${name}" is neither a suite nor the start of a test file's path. Suites: ${suites.join(', ')}`)
    return found
  }
  return [...new Set(names.flatMap(filesOf))]
}
