/** Runs one test file and collects its TAP results. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Parser } from 'tap-parser'
import { describeCrashes } from '../../src/base/crash-report.js'
import { unexpectedInLog } from '../support/crashes.js'
import type { Times } from './catalog.js'
import { toSourcePositions } from './source-positions.js'

export interface FileResult extends Times {
  readonly file: string
  readonly passed: number
  readonly failures: readonly string[]
  /** The reason of each skipped test. */
  readonly skips: readonly string[]
}

function describeFailure({ fullname, diag }): string {
  const place = diag?.at?.fileName ? ` (${diag.at.fileName}:${diag.at.lineNumber}:${diag.at.columnNumber})` : ''
  const details = String(diag?.diff ?? diag?.stack ?? diag?.stderr ?? '')
    .split('\n')
    .slice(0, 30)
  // A test may attach `state` to its error, to have it printed in full.
  const state = typeof diag?.state === 'string' ? diag.state : ''
  // After a timeout, tap lists what keeps the process alive.
  const handles = (diag?.handles ?? []).slice(0, 20).map((handle) => `open handle: ${JSON.stringify(handle)}`)
  return [`${fullname}${place}`, ...[...details, ...handles].filter(Boolean).map((line) => `  ${line.slice(0, 300)}`), state]
    .join('\n')
    .trimEnd()
}

/** Some tests run clusters as another user, who must be able to append to it. */
function createCrashLog(): string {
  const path = join(mkdtempSync(join(tmpdir(), 'crash-log-')), 'crashes.jsonl')
  writeFileSync(path, '')
  chmodSync(path, 0o622)
  chmodSync(dirname(path), 0o711)
  return path
}

let countedTicks = 0

/** The CPU time of the children that have exited since the last call. These are cutime and cstime of proc(5), in hundredths of a second. */
function takeChildCpuSeconds(): number {
  if (process.platform !== 'linux') return 0
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ').slice(13, 15).map(Number)
  const ticks = user + system - countedTicks
  countedTicks += ticks
  return Math.round(ticks / 10) / 10
}

// A shell that ran the build and then became this process leaves the build's time in the counters.
takeChildCpuSeconds()

export async function runFile(root: string, file: string): Promise<FileResult> {
  const startedAt = performance.now()
  const timeoutSeconds = file.startsWith('platforms/') ? 3_600 : 1_200
  const crashLog = createCrashLog()
  // Extra certificates add 0.1 s to every start of Node, and only these tests download packages with npm.
  const certificates = /^(package|platforms)\//.test(file) ? {} : { NODE_EXTRA_CA_CERTS: undefined }
  const child = spawn(process.execPath, [join(root, `${file}.test.js`)], {
    env: { TAP_TIMEOUT: String(timeoutSeconds), ...process.env, ...certificates, TAP: '1', TROUPE_CRASH_LOG: crashLog },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: (timeoutSeconds + 60) * 1000,
    killSignal: 'SIGKILL',
  })
  const result = { file, passed: 0, failures: [], skips: [] }
  let stderr = ''
  child.stderr.on('data', (chunk) => (stderr = (stderr + chunk).slice(-3000)))
  const parser = new Parser()
  parser.on('result', (point) => {
    if (point.skip || point.todo) result.skips.push(String(point.skip || point.todo))
    else if (point.ok) result.passed++
    else result.failures.push(describeFailure(point))
  })
  const completed = once(parser, 'complete')
  child.stdout.pipe(parser, { end: false })
  const closed = once(child, 'close')
  const [code, signal] = await once(child, 'exit')
  const times = { seconds: Math.round((performance.now() - startedAt) / 100) / 10, cpuSeconds: takeChildCpuSeconds() }
  // A process that the test left behind may hold the pipes open.
  const cutOff = setTimeout(() => [child.stdout, child.stderr].map((pipe) => pipe.destroy()), 5_000)
  await closed
  clearTimeout(cutOff)
  parser.end()
  const [{ ok }] = await completed
  if (result.failures.length === 0 && (code !== 0 || !ok))
    result.failures.push(`ended early with ${signal ?? `exit code ${code}`}\n${stderr}`)
  const crashes = describeCrashes(unexpectedInLog(readFileSync(crashLog, 'utf8')))
  rmSync(dirname(crashLog), { recursive: true })
  if (crashes) result.failures.push(crashes)
  if (result.passed + result.failures.length + result.skips.length === 0) result.failures.push('the file made no assertion')
  return { ...result, failures: result.failures.map(toSourcePositions), ...times }
}
