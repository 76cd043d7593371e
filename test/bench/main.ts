/**
 * `npm run bench -- [--peer DIR [--kwok FILE]] [--baseline DIR] [--node FILE]... [--chart DIR]... [NAME...]` runs the benchmarks, each in
 * its own process. It prints the machine's description and then the results as JSON lines on stdout, and a final table on stderr.
 * The exit status shows whether all benchmarks ran, and whether reset-soak found a difference. The options of reset-soak.ts and
 * hunt-mutants.ts are passed on.
 */
import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { runProgram } from './child.js'
import { peerVersions } from './peer.js'
import { type Figure, machine, table } from './report.js'

const benchmarks = [
  'start',
  'one-test',
  'node-versions',
  'first-workload',
  'envtest',
  'test-files',
  'reset',
  'reset-soak',
  'first-pod',
  'rest',
  'memory',
  'node-cost',
  'wide',
  'wide-nodes',
  'api',
  'writes',
  'watch-order',
  'why',
  'scheduling',
  'after-load',
  'scale',
  'quota',
  'logs',
  'join',
  'recovery',
  'recovery-targets',
  'failover',
  'sim',
  'both-modes',
  'model',
  'hunt',
  'histories',
  'limits',
  'manifests',
  'helm',
  'pull-request',
  'dashboard',
  'study-site',
  'images',
  'oci',
  'ingress',
  'cri',
  'edit-loop',
]
/** These take hours, so they run only by name. */
const longBenchmarks = ['hunt-mutants', 'sizes']
const hourMs = 3_600_000

async function main(names: readonly string[], args: Record<string, readonly string[]>): Promise<number> {
  const known = [...benchmarks, ...longBenchmarks]
  const unknown = names.filter((name) => !known.includes(name))
  if (unknown.length > 0) {
    process.stderr.write(`Cannot run ${unknown.join(', ')}: the benchmarks are ${known.join(', ')}\n`)
    return 2
  }
  const before = machine()
  const startedAt = performance.now()
  process.stdout.write(`${JSON.stringify({ machine: before })}\n`)
  const figures: Figure[] = []
  let failed = 0
  for (const name of names.length > 0 ? names : benchmarks) {
    const take = (line: string) => {
      process.stdout.write(`${line}\n`)
      figures.push(JSON.parse(line) as Figure)
    }
    const timeoutMs = longBenchmarks.includes(name) ? 24 * hourMs : hourMs
    await runProgram(name, args[name] ?? [], take, timeoutMs).catch((error: unknown) => {
      failed++
      process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
    })
  }
  const { node, platform, cpu, cores, memoryMiB, load } = before
  process.stderr.write(`\nNode ${node}, ${platform}, ${cores} cores (${cpu}), ${memoryMiB} MiB\n`)
  process.stderr.write(
    `load average ${load.join(' ')} before, ${machine().load.join(' ')} after, ${Math.round((performance.now() - startedAt) / 1000)} s in all\n\n${table(figures)}\n`,
  )
  return failed > 0 ? 1 : 0
}

const text = { type: 'string' } as const
const texts = { ...text, multiple: true } as const
const soakFlags = { seed: text, resets: text, runtime: text, package: text, busy: { type: 'boolean' } } as const
const mutantFlags = { seed: text, count: text, results: text } as const
const { values, positionals } = parseArgs({
  options: { peer: text, kwok: text, baseline: text, node: texts, chart: texts, ...soakFlags, ...mutantFlags },
  allowPositionals: true,
})
if (values.kwok && !values.peer) {
  process.stderr.write("Cannot use --kwok without --peer: kwok runs on upstream's control plane\n")
  process.exit(2)
}
if (values.kwok) {
  process.env['TROUPE_BENCH_KWOK'] = resolve(values.kwok)
  process.stdout.write(`${JSON.stringify({ kwok: execFileSync(resolve(values.kwok), ['--version'], { encoding: 'utf8' }).trim() })}\n`)
}
if (values.peer) {
  process.env['TROUPE_BENCH_PEER'] = resolve(values.peer)
  process.stdout.write(`${JSON.stringify({ peer: peerVersions(resolve(values.peer)) })}\n`)
}
if (values.baseline) process.env['TROUPE_BENCH_BASELINE'] = resolve(values.baseline)
if (values.node) process.env['TROUPE_BENCH_NODES'] = JSON.stringify(values.node.map((file) => resolve(file)))
if (values.chart) process.env['TROUPE_BENCH_CHARTS'] = JSON.stringify(values.chart.map((dir) => resolve(dir)))
const argsOf = (flags: object) =>
  Object.entries(values)
    .filter(([name]) => name in flags)
    .map(([name, value]) => (value === true ? `--${name}` : `--${name}=${value}`))
process.exitCode = await main(positionals, { 'reset-soak': argsOf(soakFlags), 'hunt-mutants': argsOf(mutantFlags) })
