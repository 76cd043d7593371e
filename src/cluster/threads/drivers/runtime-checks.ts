/** The checks of `troupe doctor` that concern runtimes. They run the probe and the servers that a cluster's start runs. */

import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { loopObstacle } from '../../../base/machine/loop-support.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import type { MachineWarning } from '../../../base/machine-warning.js'
import { networkSocketOf } from '../../../base/network-socket.js'
import { timedOut, timeoutAdvice } from '../../../base/trial-timeout.js'
import { type OciFinding, type OciSetup, probeOci } from '../../../kubernetes/node/runtime/drivers/oci/probe.js'
import { resolveOptions } from '../../config/options.js'
import type { RuntimeName } from '../../config/runtime-preference.js'
import { runtimeSocketOf } from '../environment.js'
import { sendFaultRequest } from '../handle/drivers/fault-socket.js'
import { podNetworkConfig, withPodNetwork } from '../topology/pod-network.js'
import { RuntimeStartError, startRuntime } from './runtime.js'

export type Check = { readonly name: string; readonly message: string } & (
  | { readonly status: 'ok' | 'skipped' }
  | { readonly status: 'warning' | 'failed'; readonly fix: string }
)

/** What the oci server can warn about. */
const serverChecks = [
  {
    name: 'cgroups',
    ok: 'CPU, memory and process limits are enforced',
    fix: 'Use cgroup v2 and a systemd login session, with Delegate=cpu memory pids in a drop-in for user@.service, or run as root. Inside a container, start it with --privileged',
  },
  {
    name: 'overlayfs',
    ok: 'containers share the files of their image',
    fix: 'Use Linux 5.11 or later, and a --data-dir on a local disk',
  },
  {
    name: 'egress',
    ok: 'slirp4netns or pasta connects pods to the outside',
    fix: 'Install or update slirp4netns',
  },
]

/** `runtime` is the first of oci, process and sim that works. Trial files go below `directory`, whose file system matters. */
export async function checkRuntimes(directory: string): Promise<{ runtime: RuntimeName; checks: Check[] }> {
  const { setup, findings } = await probeOci()
  const checks = probeChecks(findings)
  const oci = setup && (await trialStart('oci', directory, setup))
  if (setup && oci && !oci.problem) {
    const started: Check = {
      name: 'oci',
      status: 'ok',
      message: `${setup.engine} runs containers ${setup.rootless ? 'without' : 'as'} root`,
    }
    return { runtime: 'oci', checks: [...checks, ...warningChecks(oci.warnings, findings), ...(oci.checks ?? []), started] }
  }
  if (process.platform === 'linux')
    for (const { name } of [...serverChecks, { name: 'chaos' }])
      if (!checks.some((check) => check.name === name)) checks.push({ name, status: 'skipped', message: 'it needs the oci runtime' })
  if (oci?.problem) {
    const fix =
      'Correct the cause, or try the other engine with TROUPE_OCI_ENGINE=runc or crun. Inside a container, start it with --privileged'
    checks.push({ name: 'oci', status: 'failed', message: oci.problem, fix })
  }
  if (process.platform === 'win32') return { runtime: 'sim', checks }
  const { problem, warnings } = await trialStart('process', directory)
  if (problem)
    return { runtime: 'sim', checks: [...checks, { name: 'process', status: 'failed', message: problem, fix: 'Use --runtime sim' }] }
  const repair =
    process.platform === 'linux' ? 'Fix the problems with programs and namespaces above' : 'Use "troupe up --in docker" or podman'
  const fix = warnings.some(({ isTimeout }) => isTimeout) ? timeoutAdvice : repair
  const fallback: Check = warnings.length
    ? { name: 'process', status: 'warning', message: `pods lack ${warnings.map(({ message }) => message).join('; ')}`, fix }
    : { name: 'process', status: 'ok', message: 'host programs can stand in for images, with volumes' }
  return { runtime: 'process', checks: [...checks, fallback] }
}

function probeChecks(findings: readonly OciFinding[]): Check[] {
  const found = findings.map(({ check, isFatal, problem, command, advice }): Check => {
    // Another operating system is not a fault of the machine.
    const status = isFatal && process.platform === 'linux' ? 'failed' : 'warning'
    return { name: check, status, message: problem, fix: [command, advice].filter(Boolean).join('\n') }
  })
  if (findings.some(({ check }) => check === 'system')) return found
  const rootless = process.getuid?.() !== 0
  const passed = {
    programs: 'the container engine and network tools are installed',
    namespaces: `${rootless ? 'user ' : ''}namespaces can be created`,
    subuids: rootless ? 'you have a range of subordinate ids' : 'root needs none',
    nftables: 'the rules for Services and NetworkPolicies load',
    tun: '/dev/net/tun can be opened',
  }
  const triedRules = !findings.some(({ check, missing }) => check === 'namespaces' || missing?.includes('nft'))
  const ordered = Object.entries(passed).flatMap(([name, message]): Check[] => {
    const own = found.filter((check) => check.name === name)
    if (own.length) return own
    return [
      name === 'nftables' && !triedRules
        ? { name, status: 'skipped', message: 'it needs nft and namespaces' }
        : { name, status: 'ok', message },
    ]
  })
  return [...ordered, ...found.filter(({ name }) => !(name in passed))]
}

function warningChecks(warnings: readonly MachineWarning[], findings: readonly OciFinding[]): Check[] {
  const explained = new Set<string>(findings.map(({ check }) => (check === 'tun' ? 'egress' : check)))
  return serverChecks.flatMap(({ name, ok, fix }): Check[] => {
    const warning = warnings.find(({ kind }) => kind === name)
    if (!warning) return [{ name, status: 'ok', message: ok }]
    return explained.has(name) ? [] : [{ name, status: 'warning', message: warning.message, fix: warning.isTimeout ? timeoutAdvice : fix }]
  })
}

async function checkPacketFaults(runtimeSocket: string): Promise<Check> {
  const name = 'chaos'
  try {
    await sendFaultRequest(networkSocketOf(runtimeSocket), 'check', {
      effect: { type: 'traffic', peers: undefined, delay: { latency: 1 } },
    })
    return { name, status: 'ok', message: 'plans can delay, duplicate and corrupt packets' }
  } catch (error) {
    if ((error as { cause?: Error }).cause?.name === 'TimeoutError')
      return { name, status: 'warning', message: timedOut('the trial of packet faults'), fix: timeoutAdvice }
    const message = `plans cannot delay, duplicate or corrupt packets: ${messageOf(error)}`
    return { name, status: 'warning', message, fix: 'Correct either cause. See docs/reference/pod-faults.md#the-packet-relay' }
  }
}

interface Trial {
  readonly warnings: readonly MachineWarning[]
  readonly problem?: string
  /** Those that need the running server. */
  readonly checks?: readonly Check[]
}

/** Starts and stops a runtime's server, with one node and no cluster. */
async function trialStart(name: RuntimeName, parent: string, setup?: OciSetup): Promise<Trial> {
  const dataDir = await mkdtemp(join(parent, '.troupe-doctor-')).catch(() => mkdtemp(join(tmpdir(), '.troupe-doctor-')))
  const cluster = basename(dataDir).slice(1)
  const socket = runtimeSocketOf(dataDir, cluster)
  const network = podNetworkConfig(withPodNetwork(resolveOptions({ nodes: 1, runtime: 'oci' })), { port: 6443, runtimeSocket: socket })
  try {
    const server = await startRuntime(
      { name, ...(setup && { setup }) },
      { dataDir, cluster, socket, network, onLog: undefined, onCrash() {} },
    )
    const checks = name === 'oci' ? [await checkPacketFaults(socket)] : []
    await server.stop()
    return { warnings: server.warnings, checks }
  } catch (error) {
    if (error instanceof RuntimeStartError) return { warnings: [], problem: error.failure.problem }
    throw error
  } finally {
    await removeTree(dataDir)
  }
}

/** Why a new cluster could have no power-loss volumes, as a phrase that starts with "needs". */
export const checkPowerLoss = (runtime: string): string | undefined => (runtime === 'oci' ? loopObstacle() : 'needs the oci runtime')
