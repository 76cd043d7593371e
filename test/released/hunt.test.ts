/** The plans of commit 3b4467b reproduce their findings, and a hunt of commit 0bc0581a resumes. */
import { join } from 'node:path'
import t from 'tap'
import { htmlReport, junitReport, textReport } from '../../src/entry/hunt.js'
import { readDocument } from '../../src/hunt/drivers/files.js'
import { readPlan } from '../../src/hunt/search/plans.js'
import { interpreter, needsPython } from '../hunt/fixtures.js'
import { troupe } from '../support/troupe.js'
import { unpack } from './unpack.js'

t.setTimeout(600_000)

/** Runs a hunt that must find something. Its paths are relative, as they were when the files were written. */
async function huntIn(dir: string, flags: string, command: string[]) {
  const args = `hunt -q --json --manifests crd.yaml --settle 200ms --recovery 300ms ${flags} --`.split(' ')
  const before = process.cwd()
  process.chdir(dir)
  const running = troupe([...args, ...command], { TROUPE_STATE_DIR: dir })
  process.chdir(before)
  const { code, stdout, stderr } = await running
  if (code !== 6) throw new Error(`The hunt exited with ${code}: ${stderr}${stdout}`)
  return JSON.parse(stdout)
}

const plans = unpack('3b4467b-plans')

t.test('each shape of point is read whole', async (t) => {
  for (const bug of ['half-created', 'trusted-cache', 'edge-triggered'])
    t.strictSame(
      await readPlan(join(plans.dir, bug, 'finding-1.yaml'), { readDocument }),
      plans.json(`${bug}/result.json`).findings[0].plan,
    )
})

t.test('a plan reproduces its finding', needsPython, async (t) => {
  const bug = 'half-created'
  const [old] = plans.json(`${bug}/result.json`).findings
  const flags = `--workload ${bug}/workload.json --plan ${bug}/finding-1.yaml`
  const [found] = (await huntIn(plans.dir, flags, [interpreter, '-S', 'widget.py', bug])).findings
  const summary = ({ plan, differences }) => [plan.point, differences.map(({ object, type }) => `${object} ${type}`)]
  t.strictSame(summary(found), summary(old))
})

t.test('the reports take a result of 3b4467b', async (t) => {
  for (const report of [textReport, htmlReport, junitReport])
    for (const part of ['ConfigMap default/demo', 'Troupe 0.1.0']) t.match(report(plans.json('half-created/result.json')), part)
})

t.test('a resumed hunt keeps its points and findings', needsPython, async (t) => {
  const { dir, json } = unpack('0bc0581a-hunt')
  const old = json('hunt-results/hunt-result.json')
  const { points, findings, notes } = await huntIn(dir, '--workload workload.json --faults crash-after --resume', old.command)
  t.strictSame({ points, findings }, { points: old.points, findings: [{ id: 'interrupted-1528061aede2', ...old.findings[0] }] })
  t.match(notes.join('\n'), `Resumed: ${old.points.length} points`)
})
