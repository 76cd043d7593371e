/**
 * Installs and upgrades a case (two versions of a chart) with Helm on a live cluster. This is the reference for Troupe's check of charts,
 * so it uses none of the check's code. No outcome depends on a timeout in real time.
 */
import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Cluster, createCluster } from '../../../src/library/index.js'
import { until } from '../../support/until.js'
import type { Case } from './cases.js'
import { type Helm, type RunningHelm, releaseName, startHelm } from './helm.js'
import { holdPods, Progress, patiently } from './progress.js'

export interface LiveOutcome {
  /** `failed`: Helm exits with an error. `stuck`: it would time out. `unconverged`: it succeeds, but a workload never becomes ready. */
  readonly outcome: 'passed' | 'failed' | 'stuck' | 'unconverged'
  readonly command: 'install' | 'upgrade'
  readonly detail: string
}

/** A round is 20 samples, 50 ms apart, that find Helm asleep in a wait. Helm 3 polls every two seconds, and Helm 4 watches. */
const samplesPerRound = 20
/** After how many rounds without progress Helm counts as stuck on an unready object, or as waiting for an unknown reason. */
const idleRounds = { stuck: 6, unexplained: 40 }
/** Errors that come from the machine, and not from the chart. */
const overload =
  /context deadline exceeded|(i\/o|handshake) timeout|Timeout[: ]|timed out|time allotted|connection lost|cluster unreachable/

export const startLiveCluster = (): Promise<Cluster> =>
  createCluster({
    runtime: 'sim',
    nodes: 3,
    nodeLabels: [1, 2, 3].map((i) => `node-${i}:topology.kubernetes.io/zone=zone-${i}`),
    manifests: holdPods,
    replicas: 1,
    spares: 0,
    whyHistory: 0,
    sharedThreads: ['*'],
    disable: ['proxy', 'dns'],
    startTimeoutMs: patiently.timeoutMs,
  })

async function untilWaiting(helm: RunningHelm, samples: number): Promise<void> {
  let seen = 0
  await until('Helm waits or exits', () => helm.hasExited() || (helm.isWaiting() && ++seen >= samples), patiently.timeoutMs)
}

/**
 * Moves the cluster forward while Helm runs. Resolves with false when Helm exits, and with true if Helm keeps waiting for an unready object
 * although the cluster no longer changes.
 */
async function getsStuck(helm: RunningHelm, progress: Progress): Promise<boolean> {
  let [rounds, distinctLines] = [0, 0]
  for (;;) {
    await untilWaiting(helm, rounds > 0 ? samplesPerRound : 1)
    if (helm.hasExited()) return false
    const isAtRest = await progress.step(helm.isWaiting)
    const { size } = new Set(helm.lines)
    rounds = isAtRest && size === distinctLines ? rounds + 1 : 0
    distinctLines = size
    if (rounds > idleRounds.stuck && progress.pending.length > 0 && helm.isWaiting()) return true
    if (rounds > idleRounds.unexplained) throw new Error(`Helm waits although every workload is ready: ${helm.lastStep()}`)
  }
}

async function outcomeOf(helm: RunningHelm, progress: Progress): Promise<Omit<LiveOutcome, 'command'>> {
  if (await getsStuck(helm, progress)) return { outcome: 'stuck', detail: `${progress.pending.join(', ')}; ${helm.lastStep()}` }
  const code = await helm.stop()
  if (code !== 0) {
    const detail = /^Error: .*(\n\t\* .*)*/m.exec(helm.lines.join('\n'))?.[0].replaceAll('\n\t', ' ')
    if (!detail || overload.test(detail)) throw new Error(`Helm ended with code ${code}: ${detail ?? helm.lastStep()}`)
    return { outcome: 'failed', detail }
  }
  await until('the cluster comes to rest', () => progress.step(), patiently.timeoutMs)
  const workloads = progress.pending.filter((ref) => !ref.startsWith('persistentvolumeclaims/'))
  return { outcome: workloads.length > 0 ? 'unconverged' : 'passed', detail: workloads.join(', ') }
}

export const helmFails = (live?: LiveOutcome): boolean => ['failed', 'stuck'].includes(live?.outcome)

/** Installs the case, and upgrades it unless the installation fails. Rejects if there is no outcome, as on an overloaded machine. */
export async function runLive(cluster: Cluster, helm: Helm, subject: Case): Promise<LiveOutcome> {
  const log = join(subject.folder, `helm-${helm.name}.log`)
  async function run(command: LiveOutcome['command'], chart: string): Promise<LiveOutcome> {
    const home = mkdtempSync(join(cluster.dataDir, 'helm-'))
    const args = [command, releaseName, chart, '--values', subject.values, '--wait', '--timeout=24h']
    const running = startHelm(helm, args, cluster.kubeconfigPath, home)
    try {
      return { command, ...(await outcomeOf(running, new Progress(cluster))) }
    } finally {
      await running.stop()
      appendFileSync(log, [`$ ${helm.path} ${args.join(' ')}`, ...running.lines, ''].join('\n'))
      rmSync(home, { recursive: true })
    }
  }
  rmSync(log, { force: true })
  await cluster.reset(undefined, patiently)
  if (existsSync(subject.supplied)) await cluster.apply(subject.supplied, patiently)
  const installation = await run('install', subject.installed)
  const result = helmFails(installation) ? installation : await run('upgrade', subject.upgraded)
  if (cluster.crashes().length > 0) throw new Error(await cluster.diagnostics())
  return result
}
