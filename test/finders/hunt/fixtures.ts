/** The Widget operator in two languages, an operator with caches and owned objects, their planted bugs and their workloads. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { parse } from 'yaml'
import { hunt, textReport } from '../../../src/library/hunt.js'

export const operators = join(import.meta.dirname, '../../../../test/finders/hunt/operators')
/** The interpreter itself. `python3` can be a version manager's script, which costs as much as the operator on every start. */
export const interpreter = spawnSync('python3', ['-c', 'import sys; print(sys.executable)'], { encoding: 'utf8' }).stdout?.trim()
export const python = [interpreter, '-S', join(operators, 'widget.py')]
export const needsPython = {
  skip: !interpreter && 'Python is missing: apt-get install python3',
  timeout: 600_000,
}

/** Bundled, because @kubernetes/client-node has hundreds of modules to load and a hunt starts the operator for every point. */
export function nodeOperator(): string[] {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-widget-'))
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  const outfile = join(dir, 'widget.cjs')
  buildSync({ entryPoints: [join(operators, 'widget.mjs')], outfile, bundle: true, minify: true, platform: 'node', logLevel: 'error' })
  return [process.execPath, outfile]
}

export const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'demo' } }
export const workload = [{ apply: widget }, { wait: 'widget/demo', for: 'Ready' }, { delete: 'widget/demo' }, { apply: widget }]
export const base = {
  manifests: join(operators, 'crd.yaml'),
  workload,
  settleMs: 160,
  recoveryMs: 300,
  repairTimeoutMs: 600,
  shrink: false,
  jobs: 1,
}
/** The Widget operators watch only Widgets, so they are right only under these. */
export const widgetFaults = ['crash-after', 'crash-before', 'lost-response', 'conflict', 'stale-view', 'missed-event']

/** `steps` is how much of the workload the bug needs. */
export const plantedBugs = [
  { bug: 'half-created', steps: 1, object: 'ConfigMap default/demo', type: 'missing' },
  { bug: 'blind-retry', steps: 1, object: 'Secret default/*', type: 'extra' },
  { bug: 'dropped-conflict', steps: 2, object: 'Widget default/demo', type: 'changed' },
  { bug: 'trusted-cache', steps: 4, object: 'ConfigMap default/demo', type: 'recreated' },
  { bug: 'edge-triggered', steps: 3, object: 'ConfigMap default/demo', type: 'extra' },
]

export const savedPlan = (bug) => ({ kind: 'HuntPlan', point: parse(readFileSync(join(operators, '../plans.yaml'), 'utf8'))[bug] })

/** Asserts that a hunt found one of `plantedBugs`, and nothing else. */
export function assertFinds(t, result, { object, type }) {
  const found = result.findings.map(({ differences }) => differences.map((one) => [one.object, one.type]))
  t.same([result.outcome, found], ['failed', [[[object, type]]]], 'one finding', { report: textReport(result) })
  if (type === 'recreated') t.match(textReport(result), /Why .*:\n(.*\n)* +operator \(.*\) +deleted /, 'it says who deleted the object')
  if (type === 'extra')
    t.match(textReport(result), /Why \w+ \S+ exists:\n(.*\n)* +operator \(.*\) +created /, 'it says who made the object')
}

export const app = (bug?: string) => [interpreter, '-S', join(operators, 'app.py'), ...(bug ? [bug] : [])]
export const createApp = (spec = {}) => ({ apply: { ...widget, spec: { color: 'red', ...spec } } })
export const repaint = { patch: 'widget/demo', merge: { spec: { color: 'blue' } } }

/** Stops the hunt at its first finding. */
export async function huntUntilFinding(options) {
  const stop = new AbortController()
  const onResult = ({ findings }) => findings.length > 0 && stop.abort()
  return hunt({ ...base, ...options, signal: stop.signal, onResult }).catch((error) => error.details?.result ?? Promise.reject(error))
}
