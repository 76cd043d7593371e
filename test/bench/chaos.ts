/**
 * `npm run chaos`: a long chaos run on live threads that writes an HTML report. CHAOS_SECONDS (default 600), CHAOS_SEED and CHAOS_REPORT
 * (default chaos.html) set the duration, seed and report path. The report's data is written next to it as JSON. Exits with 0 if no check
 * failed.
 */
import { writeFile } from 'node:fs/promises'
import { soak } from '../faults/soak/soak.js'
import { reportHtml } from '../support/chaos-reports.js'

const seconds = Number(process.env['CHAOS_SECONDS'] ?? 600)
const seed = process.env['CHAOS_SEED'] ?? String(Date.now())
const path = process.env['CHAOS_REPORT'] ?? 'chaos.html'

process.stderr.write(`${seconds} s of chaos, seed ${seed}\n`)
const { result, checks, commands, memory, rollouts } = await soak({
  seed,
  ms: seconds * 1_000,
  onNews: (line) => void process.stderr.write(`${line}\n`),
})
await writeFile(`${path}.json`, JSON.stringify({ result, checks, commands, memory, rollouts }))
await writeFile(path, reportHtml(result, { checks, commands, memory }))
const { workload, verdict, recoveries } = result
const growing = memory.map(({ name, slopeBytesPerMinute, peakBytes }) => ({
  name,
  kibPerMinute: Math.round(slopeBytesPerMinute / 1024),
  peakMiB: Math.round(peakBytes / 1024 / 1024),
}))
process.stdout.write(
  `${JSON.stringify(
    {
      verdict,
      faults: result.events.filter(({ type }) => type === 'injected').length,
      deaths: recoveries.length,
      writes: workload && {
        acknowledged: workload.acknowledged,
        refused: workload.refused,
        unknown: workload.unknown,
        lost: workload.lost.length,
        longestGapMs: workload.longestGapMs,
      },
      rollouts,
      commands: commands.length,
      commandsFailed: commands.filter(({ ok }) => !ok).length,
      checks,
      memory: growing.sort((a, b) => b.kibPerMinute - a.kibPerMinute),
    },
    null,
    2,
  )}\n`,
)
const good = checks.every(({ found }) => found.length === 0) && (verdict.outcome === 'passed' || verdict.outcome === 'inconclusive')
process.exitCode = good ? 0 : 1
