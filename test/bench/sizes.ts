import { createCluster } from '../../src/library/index.js'
import { peerDirectory, startPeer } from './peer.js'
import { report, reportBesidePeer } from './report.js'
import { type Measured, Server } from './sizes/server.js'
import { sitesOf, sweptSamples } from './sizes/sites.js'
import { type Round, Sweep, tenfoldBytes } from './sizes/sweep.js'
import { ownUsage } from './usage.js'

const bench = 'sizes'
const slowestCompared = 10

interface Result {
  readonly title: string
  readonly round: Round
}

/** Upstream refuses some requests with a 500 that has no reason, such as an object that is too large for the store. */
const isFault = ({ status, reason }: Measured): boolean => status === 0 || (status >= 500 && reason !== undefined)

/** Upstream reports a mistake in these fields as an internal error. */
const refusedAsInternal = /\.(healthCheckNodePort|runtimeClassName) /

function faultsOf({ title, round }: Result): string[] {
  const failed = round.measured.filter(isFault).filter(({ status }) => status !== 500 || !refusedAsInternal.test(title))
  return [...round.crashes, ...failed.map(({ write, status, message }) => `${write.verb}: ${status} ${message}`)]
}

const slowestOf = ({ measured }: Round): Measured => measured.reduce((a, b) => (b.cpuMs > a.cpuMs ? b : a))

function print({ title, round }: Result): void {
  const writes = round.measured.map(({ status, cpuMs }) => `${status}:${Math.round(cpuMs)}`).join(' ')
  const totals = `${Math.round(round.cpuMs)} ms of CPU, longest wait ${Math.round(round.longestWaitMs)} ms`
  process.stderr.write(`${title} | ${round.what} | ${writes} | ${totals}\n`)
  for (const fault of faultsOf({ title, round })) process.stderr.write(`FAULT ${title} | ${round.what} | ${fault}\n`)
}

/** The CPU time for a byte of the largest accepted value, relative to that of the tenfold value. */
function growthOf(rounds: readonly Round[]): number[] {
  const tenfold = rounds.find(({ what }) => what === `${tenfoldBytes} bytes`)
  const largest = rounds.findLast(({ what, isAccepted }) => isAccepted && what.endsWith(' bytes'))
  if (!tenfold?.isAccepted || largest === tenfold) return []
  return [largest.cpuMs / largest.bytes / (tenfold.cpuMs / tenfold.bytes)]
}

/** Each round gets a new control plane, because upstream has no reset, and may go on working on a request that has timed out. */
async function compareWithPeer({ title, round }: Result): Promise<void> {
  await using peer = await startPeer({ members: 1 })
  const server = new Server(peer.kubeconfig, () => 0)
  await server.prepare(samples)
  for (const write of round.setUp) await server.send(write)
  const ours = slowestOf(round)
  for (const { write } of round.measured) {
    const theirs = await server.send(write)
    if (write !== ours.write) continue
    reportBesidePeer(
      { bench, what: `${title}, ${round.what}, ${write.verb} (${ours.status}, upstream ${theirs.status})` },
      [ours.ms],
      [theirs.ms],
    )
    break
  }
  server.close()
}

/** Just under the limit of a request body. */
const largestBytes = Number(process.argv[3] ?? 3_100_000)
const pattern = new RegExp(process.argv[2] ?? '')
const samples = sweptSamples()
const fieldsSeen = new Set<string>()
const cluster = await createCluster({ runtime: 'sim', nodes: 1 })
const server = new Server(cluster.kubeconfig, () => ownUsage().cpuMs)
await server.prepare(samples)
const sweep = new Sweep(cluster, server, await cluster.checkpoint(), largestBytes)
const figures = { cpuMs: [], longestWaitMs: [], growth: [] }
let slowest: Result[] = []
let faults = 0

for (const site of sitesOf(samples)) {
  const title = `${site.form} ${site.name} ${fieldsSeen.has(site.field) ? 'again' : 'first'}`
  fieldsSeen.add(site.field)
  if (!pattern.test(title)) continue
  const rounds = await Array.fromAsync(sweep.rounds(site))
  for (const round of rounds) print({ title, round })
  const worst = rounds.reduce((a, b) => (slowestOf(b).cpuMs > slowestOf(a).cpuMs ? b : a))
  faults += rounds.flatMap((round) => faultsOf({ title, round })).length
  figures.cpuMs.push(slowestOf(worst).cpuMs)
  figures.longestWaitMs.push(Math.max(...rounds.map(({ longestWaitMs }) => longestWaitMs)))
  figures.growth.push(...growthOf(rounds))
  slowest = [...slowest, { title, round: worst }]
    .sort((a, b) => slowestOf(b.round).cpuMs - slowestOf(a.round).cpuMs)
    .slice(0, slowestCompared)
}
server.close()
await cluster.stop()

report({ bench, what: "CPU time of a field's slowest write", unit: 'ms' }, figures.cpuMs)
report({ bench, what: "another client's longest wait during a field's writes", unit: 'ms' }, figures.longestWaitMs)
report({ bench, what: "CPU time for a byte of the largest value / the tenfold value's", unit: 'ratio' }, figures.growth)
if (peerDirectory) for (const result of slowest) await compareWithPeer(result)
process.exitCode = faults > 0 ? 1 : 0
