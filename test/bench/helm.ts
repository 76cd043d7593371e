/**
 * The CPU time of recording the `helm` on the PATH for each `--chart DIR`: an installation, and an upgrade to the same chart. Troupe's
 * time and Helm's are counted apart. With `--baseline DIR`, it alternates with that build. Linux only: it reads /proc.
 */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { alternate } from './child.js'
import { reportBesideBaseline } from './report.js'

const bench = 'helm'
const msPerTick = 10

async function measure(entry, chart) {
  const { recordChart } = await import(new URL('./helm/drivers/record.js', entry).href)
  const wording = { timeout: 'a minute', instead: 'no --chart' }
  const release = { chart, name: 'release', namespace: 'default', kubeVersion: '1.36.0', installed: [], timeoutMs: 60_000, wording }
  const { install, upgrade } = await recordChart(release, { ...release, isUpgrade: true }, '1.36', [])
  const [failure] = [...install.failures, ...upgrade.failures]
  if (failure) throw new Error(`Helm failed on ${chart}: ${failure.message}`)
  const [user, system, childUser, childSystem] = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ').slice(11).map(Number)
  return { Troupe: (user + system) * msPerTick, Helm: (childUser + childSystem) * msPerTick }
}

async function compare(charts) {
  if (charts.length === 0) process.stderr.write('Skipping helm: it needs --chart DIR\n')
  for (const chart of charts) {
    const runs = await alternate(bench, [chart], { warmUps: 0, samples: 3 })
    for (const who of ['Troupe', 'Helm'])
      reportBesideBaseline(
        { bench, what: `${basename(chart)}: ${who}'s CPU time`, unit: 'ms' },
        runs.map((side) => side.map((run) => run[who])),
      )
  }
}

if (process.argv[2]) process.stdout.write(`${JSON.stringify(await measure(process.argv[2], process.argv[3]))}\n`)
else await compare(JSON.parse(process.env['TROUPE_BENCH_CHARTS'] ?? '[]'))
