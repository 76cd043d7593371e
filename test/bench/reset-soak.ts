/**
 * The long soak of reset(); see test/cluster/reset-soak/. It prints progress, differences and errors on stderr, and exits with 1 if there is any.
 *
 *   node dist/test/bench/reset-soak.js [--seed 1] [--resets 2000] [--runtime sim|oci] [--busy] [--package DIR]
 *
 * `--busy` loads every core during the second half. `--package` tests the build in another checkout. oci needs root.
 */
import { spawn, spawnSync } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { soakOptions } from '../cluster/reset-soak/checkpoints.js'
import { soak } from '../cluster/reset-soak/soak.js'
import { imageArchive } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'
import { entryIn } from './checkout.js'
import { median, report, reportRatio } from './report.js'

const bench = 'reset-soak'
const print = (line) => process.stderr.write(`${line}\n`)

function refuse(reason) {
  print(`Cannot run ${bench}: ${reason}`)
  process.exit(2)
}

/** Processes, so that their memory is not counted. Each ends by itself if this one dies. */
const loadCores = () =>
  Array.from({ length: availableParallelism() }, () =>
    spawn(process.execPath, ['-e', `while (process.ppid === ${process.pid});`], { stdio: 'ignore' }),
  )

function reportFigures(times, memory, resets) {
  for (const [what, samples] of Object.entries(times)) if (samples.length > 0) report({ bench, what, unit: 'ms' }, samples)
  for (const [round, rss] of memory) report({ bench, what: `RSS at reset ${round}`, unit: 'MiB' }, [rss])
  if (resets > 200) reportRatio(bench, `RSS at reset ${resets} / at reset 200`, memory.get(resets) / memory.get(200))
}

async function run({ seed, resets, runtime, busy, entry, image }) {
  const { createCluster, openImageStore } = await import(entry ?? new URL('../../src/library/index.js', import.meta.url).href)
  if (image) await (await openImageStore()).import(image)
  await using cluster = await createCluster({ ...soakOptions, runtime })
  const times = { reset: [], 'reset with busy cores': [] }
  const memory = new Map()
  let [failed, load] = [0, []]
  try {
    for await (const { round, description, resetMs, problems } of soak(cluster, { seed, resets })) {
      const samples = times[load.length > 0 ? 'reset with busy cores' : 'reset']
      const rss = Math.round(process.memoryUsage.rss() / 2 ** 20)
      if (resetMs !== undefined) samples.push(resetMs)
      if (problems.length > 0) {
        failed++
        print([description, ...problems].join('\n  '))
      }
      if (round % 100 === 0 || round === resets) memory.set(round, rss)
      if (round % 25 === 0)
        print(
          `${round}/${resets} resets in ${Math.round(process.uptime())} s: ${failed} failed, median ${Math.round(median(samples))} ms, RSS ${rss} MiB`,
        )
      if (busy && round === Math.ceil(resets / 2)) load = loadCores()
    }
  } finally {
    for (const child of load) child.kill()
  }
  reportFigures(times, memory, resets)
  const crashes = cluster.crashes()
  for (const crash of crashes) print(`Actor crash: ${JSON.stringify(crash)}`)
  print(`Seed ${seed} on ${runtime}: ${failed} of ${resets} rounds had a difference or an error, and ${crashes.length} actors crashed`)
  return failed + crashes.length > 0 ? 1 : 0
}

/** Runs this program again in new network, mount and PID namespaces. The shell is PID 1 and reaps orphans. */
async function runIsolated(options) {
  if (missingForOci()) refuse(missingForOci())
  const env = { SOAK_OPTIONS: JSON.stringify({ ...options, image: await imageArchive('busybox') }) }
  const { args, remove } = isolated('subuids', new URL(import.meta.url), env)
  const init = ['-pf', '--mount-proc', '--kill-child', 'sh', '-c', 'unshare "$@"; exit $?', 'sh']
  const { status } = spawnSync('unshare', [...init, ...args], { stdio: 'inherit' })
  remove()
  return status ?? 1
}

function readOptions() {
  const text = { type: 'string' }
  const { values } = parseArgs({ options: { seed: text, resets: text, runtime: text, package: text, busy: { type: 'boolean' } } })
  const { seed = '1', resets = '2000', runtime = 'sim', busy } = values
  if (!/^[1-9]\d*$/.test(resets)) refuse('--resets must be a positive integer')
  if (!['sim', 'oci'].includes(runtime)) refuse('--runtime must be sim or oci')
  return {
    seed,
    resets: Number(resets),
    runtime,
    busy,
    entry: values.package && entryIn(values.package).href,
  }
}

const options = process.env['SOAK_OPTIONS'] ? JSON.parse(process.env['SOAK_OPTIONS']) : readOptions()
process.exitCode = await (options.runtime === 'oci' && !options.image ? runIsolated(options) : run(options))
