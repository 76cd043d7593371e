/** Points per minute of a full hunt with default time limits. The goal for a small operator is 120. Also what reusing the runs without faults saves. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hunt, textReport } from '../../src/library/hunt.js'
import { app, base, createApp, nodeOperator, python, repaint, widgetFaults, workload } from '../finders/hunt/fixtures.js'
import { report } from './report.js'

for (const [name, command] of Object.entries({ Python: python, 'bundled @kubernetes/client-node': nodeOperator() }))
  for (const jobs of [1, 4]) {
    const result = await hunt({ command, manifests: base.manifests, workload, faults: widgetFaults, jobs })
    if (result.outcome !== 'passed') throw new Error(textReport(result))
    report({ bench: 'hunt', what: `points tested, ${name} operator, --jobs ${jobs}`, unit: '1/min' }, [result.pointsPerMinute])
  }

const dir = mkdtempSync(join(tmpdir(), 'troupe-bench-'))
const colors = ['blue', 'green', 'white', 'black'].map((color) => ({ ...repaint, merge: { spec: { color } } }))
const steps = [createApp(), ...colors, { delete: 'widget/demo' }, createApp()]
for (const how of ['learned', 'reused']) {
  const [began, stop, seconds] = [performance.now(), new AbortController(), new Map<string, number>()]
  const reach = (event: string): unknown => seconds.has(event) || seconds.set(event, (performance.now() - began) / 1000)
  await hunt({
    ...{ command: app(), manifests: base.manifests, workload: steps, shard: '1/1', learning: join(dir, 'learning'), signal: stop.signal },
    onProgress: ({ phase }) => phase === 'testing' && reach('begins'),
    onResult: ({ points }) => points.some(({ outcome }) => outcome === 'passed') && reach('counts') && stop.abort(),
  }).catch((error) => (stop.signal.aborted ? undefined : Promise.reject(error)))
  for (const [event, value] of seconds)
    report({ bench: 'hunt', what: `first point ${event}, runs without faults ${how}`, unit: 's' }, [value])
}
rmSync(dir, { recursive: true })
