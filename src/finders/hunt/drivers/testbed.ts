/** Starts a temporary cluster and installs the operator in it. */

import { setMaxListeners } from 'node:events'
import { assert } from '../../../base/assert.js'
import type { Clock } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { CommandGuard, withoutOtherClusters } from '../../../base/machine/command-guard.js'
import { createHuntCluster, internals } from '../../../cluster/threads/cluster.js'
import { probePort } from '../../../cluster/threads/drivers/port.js'
import { restingKinds, trySettling } from '../../../cluster/threads/handle/settle.js'
import { Hidden } from '../../../faults/verdicts/hidden.js'
import { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { hasFreshServer } from '../../../kubernetes/node/stand-ins/config.js'
import { createFieldReader, type FieldReader } from '../fields.js'
import { Observer } from '../observer.js'
import { ClusterView } from '../operator/cluster-view.js'
import { CommandHost } from '../operator/command-host.js'
import { Installer } from '../operator/installer.js'
import { accountOf, checkOperatorOptions, runsInPods } from '../operator/options.js'
import { OwnPods, type PodIdentity } from '../operator/own-pods.js'
import { PodHost } from '../operator/pod-host.js'
import { isOfInstallation } from '../operator/release.js'
import { awaitJobs } from '../operator/set-up-jobs.js'
import { Operator, operatorName } from '../operator.js'
import { type Settings, simulatesPods } from '../options.js'
import type { Launcher } from '../ports.js'
import { throwWithDiagnostics } from '../run-errors.js'
import type { Testbed } from '../testbed.js'
import { WorkQueues } from '../work-queues.js'
import { openGateway } from './gateway.js'
import { MetricsReader } from './metrics.js'
import { findContainer } from './operator/container.js'
import { inCluster, inheritedVariables } from './operator/in-cluster.js'
import { addNodes, importImages, podClusterOptions, readRelease } from './operator/pod-cluster.js'
import { startProcess } from './process.js'
import { openService, settingsWithService } from './service/open.js'
import type { ServiceProxy } from './service/proxy.js'
import { startShortCommand } from './spawner.js'

type Base = Pick<Testbed, 'settings' | 'cluster' | 'system' | 'clock' | 'launcher' | 'service'> & { readonly secrets: SecretValues }
type Installed = Pick<Testbed, 'observer' | 'operator' | 'network' | 'read'>

const emitted = new Set<string>()

function createLauncher(notes: Set<string>, service: ServiceProxy | undefined): Launcher {
  const warn = (message: string): void => {
    notes.add(message)
    // The user sees a process warning at once, unlike the notes of a result.
    if (!emitted.has(message)) process.emitWarning(message, 'TroupeWarning', 'TROUPE_OTHER_CLUSTER')
    emitted.add(message)
  }
  const guards = new Map<string | undefined, CommandGuard>()
  function guardFor(path = process.env['PATH']): CommandGuard {
    const guard = guards.get(path) ?? new CommandGuard({ env: { ...withoutOtherClusters(process.env), PATH: path }, code: 'InvalidOption' })
    guards.set(path, guard)
    return guard
  }
  return {
    openGateway: (cluster, options) => openGateway(cluster, options, service ? [[service.port, service.server]] : []),
    startProcess,
    startShortCommand,
    warn,
    guard: async (command, kubeconfig, path) => (await guardFor(path).prepare(command))(kubeconfig),
  }
}

/** closeTestbed() releases everything. Several testbeds can be open at once, and those with the same `secrets` share stand-ins. */
export async function openTestbed(settings: Settings, clock: Clock, secrets = new SecretValues()): Promise<Omit<Testbed, 'workload'>> {
  checkOperatorOptions(settings)
  if (!settings.service) return openCluster(settings, clock, secrets, undefined)
  const service = await openService(settings.service, settings)
  try {
    return await openCluster(await settingsWithService(settings, service), clock, secrets, service)
  } catch (error) {
    await service.close()
    throw error
  }
}

async function openCluster(
  settings: Settings,
  clock: Clock,
  secrets: SecretValues,
  service: ServiceProxy | undefined,
): Promise<Omit<Testbed, 'workload'>> {
  const { manifests = [], signal } = settings
  const notes = new Set<string>()
  if (service && settings.jobs !== 1 && settings.reset?.every((word) => !/\{service\}|SERVICE_URL/.test(word)))
    notes.add('Every job runs --reset. If it clears anything but the service, the jobs disturb each other, so use --jobs 1.')
  const launcher = createLauncher(notes, service)
  // guard() runs kubectl and helm to check that they follow KUBECONFIG, and caches the result. Call it now, without a kubeconfig, so that
  // the check does not add to the duration of the first run.
  const guarding = Promise.all([
    settings.command?.length && launcher.guard(settings.command, '', settings.env?.['PATH']),
    ...[settings.check, settings.reset].map((command) => command?.length && launcher.guard(command, '')),
  ])
  guarding.catch(() => {})
  // The cluster must know the gateway's port from its start, to let pods reach it.
  const port = runsInPods(settings) ? await probePort('127.0.0.1', 0) : undefined
  const cluster = await createHuntCluster(
    {
      name: 'hunt',
      nodes: 1,
      runtime: 'sim',
      replicas: 1,
      ...settings.cluster,
      manifests,
      ...(port !== undefined && podClusterOptions(settings, port)),
      // Node would warn about one listener for each job on the caller's signal.
      ...(signal && { signal: AbortSignal.any([signal]) }),
    },
    simulatesPods(settings),
    secrets,
  )
  try {
    const system = internals.get(cluster)
    assert(system !== undefined, 'the cluster has started')
    setMaxListeners(0, system.signal)
    await guarding
    await importImages(cluster, settings)
    await settings.onCluster?.(cluster, system.signal)
    // A checkpoint does not hold a server's state.
    const wholeRuns = system.standIns?.config.list.some(hasFreshServer)
    const base = { settings: wholeRuns ? { ...settings, wholeRuns } : settings, cluster, system, clock, launcher, secrets, service }
    const installed = await (port === undefined ? installCommand(base) : installPods(base, port))
    const settle: Testbed['settle'] = (own) => settleActors(base, own)
    return {
      ...base,
      ...installed,
      notes,
      hidden: new Hidden(),
      queues: openQueues(base, installed),
      settle,
      checkpoint: await cluster.checkpoint({ timeoutMs: system.startTimeoutMs }),
    }
  } catch (error) {
    await cluster.stop()
    throw signal?.aborted ? new CodedError('Aborted', 'The hunt was aborted', { cause: signal.reason }) : error
  }
}

/** A standby's queues are never worked off, and the ports of an operator in pods are out of reach. */
function openQueues({ system }: Base, { operator, network }: Installed): WorkQueues {
  const reader = new MetricsReader(system.signal)
  async function scrape(): Promise<Map<number, string>> {
    const { index = 0, process } = (operator.replicas.length > 1 ? operator.leader() : operator.replicas[0]) ?? {}
    return new Map(network && process?.pid ? [[process.pid, await reader.read(process.pid, network.prefix(index))]] : [])
  }
  return new WorkQueues(scrape)
}

async function settleActors({ system, clock }: Base, signal: AbortSignal): Promise<boolean> {
  const { faults, plans } = system.chaos.active()
  // Such a fault can keep the cache of one of Troupe's actors behind on purpose.
  const isHindered =
    plans.length > 0 || faults.some(({ fault }) => !('requests' in fault) || fault.requests?.actor?.join() !== operatorName)
  const kinds = restingKinds(system).filter((kind) => !isHindered || kind !== 'cache')
  const { busy } = await trySettling(system, { clock }, { caller: 'The hunt', kinds, signal })
  return busy.length === 0 || isHindered
}

/** Neither the observer nor the reader compares the objects that only serve to run the operator. */
function observe({ settings, system, clock, secrets }: Base, isOwn: (object: KubeObject) => boolean): Pick<Installed, 'observer' | 'read'> {
  const reader = (exact: boolean): FieldReader => {
    const read = createFieldReader(settings.ignore, { exact })
    return (object) => (isOwn(object) ? undefined : read(object))
  }
  return { observer: new Observer(system, clock, reader(true), secrets), read: reader(false) }
}

async function installCommand(base: Base): Promise<Installed> {
  const { settings, cluster, system } = base
  const pods = new OwnPods(cluster, settings, inheritedVariables())
  const { observer, read } = observe(base, (object) => pods.includes(object))
  // A simulated Job runs nothing that the operator could need.
  if (!simulatesPods(settings)) await observer.catchUp().then(() => awaitJobs({ ...base, observer }, observer.objects()))
  await settings.setup?.(cluster)
  const { account, home, namespace } = accountOf(settings)
  if (account) await cluster.client.get(`serviceaccount/${account}`, { namespace: home })
  const identities = settings.inCluster ? await pods.install(() => settleActors(base, system.signal)) : []
  const view = new ClusterView(observer, system.settings, namespace)
  const host = new CommandHost({
    ...base,
    simulated: cluster.runtime.name === 'sim' ? { view, standIns: system.standIns } : undefined,
    inCluster: (gateway, replica) => inCluster(gateway, identities[replica] as PodIdentity, pods.notes),
  })
  const operator = new Operator(cluster, system, settings, observer, host, base.service)
  await operator.install()
  operator.notes.push(...pods.notes)
  return { observer, operator, network: host.network, read }
}

async function installPods(base: Base, port: number): Promise<Installed> {
  const { settings, cluster, system } = base
  const release = await readRelease(system, settings)
  await addNodes(cluster, system, settings)
  const { observer, read } = observe(base, (object) => isOfInstallation(release, object))
  const parts = { ...base, observer, release, port, findContainer }
  const host = new PodHost(parts)
  const operator = new Operator(cluster, system, settings, observer, host, base.service)
  await operator.install()
  await new Installer({ ...parts, operator, host }).run().catch((error: unknown) => throwWithDiagnostics(parts, error))
  return { observer, operator, read }
}
