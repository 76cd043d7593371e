/** `troupe up`: starts a cluster and runs it until it is stopped, or runs one command against a temporary cluster. */

import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { CommandGuard, withoutOtherClusters } from '../../base/machine/command-guard.js'
import { spawnProblem } from '../../base/machine/host-tools.js'
import { spawnCommand } from '../../base/machine/spawn-command.js'
import { createLogWriter } from '../../base/platform/log-writer.js'
import { clusterOptions } from '../../cluster/config/cluster-options.js'
import type { ConfigFile } from '../../cluster/config/config-file.js'
import { withAbsolutePaths } from '../../cluster/config/drivers/absolute-paths.js'
import { withDefaults } from '../../cluster/config/option-table.js'
import { checkRanges } from '../../cluster/config/options.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import { isAddonEnabled } from '../../kubernetes/addons/framework/names.js'
import { exactJson } from '../../kubernetes/api/codec/exact-json.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../library/index.js'
import { countCertificateRequests } from '../certificate-requests.js'
import type { Config } from '../config.js'
import { isBackgroundProcess, type Launcher, launcherOfThisProcess, startDetached } from '../detach.js'
import { exitCodes } from '../exit-codes.js'
import { onInterrupt } from '../interrupt.js'
import type { ContainerCluster } from '../local-clusters/container-record.js'
import { containerOf } from '../local-clusters/container-record.js'
import { removeKindRecord } from '../local-clusters/kind-record.js'
import { addToIndex, dataDirOf } from '../local-clusters/known-clusters.js'
import { publish } from '../local-clusters/publish.js'
import {
  defaultDataDir,
  detachedLogOf,
  find,
  findStarting,
  noteStarting,
  ownKubeconfigOf,
  type Registration,
  requireSameVersion,
  type StartOptions,
  stoppingStep,
  unregister,
} from '../local-clusters/registry.js'
import { applyClusterFlags } from '../program/cluster-flags.js'
import { createProgressView } from '../progress.js'
import { recall } from '../remembered.js'
import { isReduced, runtimeBanner } from '../runtime-banner.js'
import { announce } from '../up-banner.js'
import type { UpFlags, UpOptions } from '../up-options.js'

const writeLog = createLogWriter(process.stderr)

/** Resolves with the exit code. `flags` holds the flags of the cluster's options too, although its type does not declare them. */
export const up = async (flags: UpFlags, command: readonly string[]): Promise<number> => upWith(await configOf(flags), command)

export const configOf = async (flags: UpFlags): Promise<Config<UpFlags>> =>
  flags.config === undefined ? { file: {}, flags } : (await import('../config.js')).readConfig(flags.config, flags)

type OnReady = (registration: Registration) => Promise<void>

/** `onReady` is called before the banner, if the cluster was running already or has started in the background. */
export async function upWith(config: Config<UpFlags>, command: readonly string[], onReady?: OnReady): Promise<number> {
  const { flags } = config
  const options = await readOptions(config, command)
  checkCombinations(options, command)
  if (config.metricsFields?.length && !isAddonEnabled(options.cluster.addons, 'system') && !isBackgroundProcess())
    process.stderr.write(`Warning: ${config.metricsFields.join(', ')}: these metrics ports stay closed without --addons system\n`)
  if (options.cluster.container) (await import('../container/options.js')).checkContainerOptions(startOptions(options, command.length > 0))
  if (command.length > 0) return runCommand(options, command)
  const running = await find(options.name)
  if (running && options.restore !== undefined)
    throw new CodedError('NotEmpty', `Cannot restore: cluster "${options.name}" is running. Choose another --name`)
  if (running) {
    requireSameVersion(running)
    const { checkRunningManifests, checkRunningOptions } = await import('../running-options.js')
    checkRunningOptions(running, await comparable(options), flags.forget)
    if (options.cluster.manifests) checkRunningManifests(running, digestOfManifests(await readManifests(options.cluster.manifests)))
    process.stderr.write(`Cluster "${options.name}" is already running\n`)
    if (options.cluster.kubeconfig) await mergeRunning(running, options.cluster.kubeconfig)
    await onReady?.(running)
    announce(running, options)
    return exitCodes.ok
  }
  const launcher = launcherOfThisProcess()
  if (!launcher && !options.quiet) printRemembered(options)
  // Remove the record that a failed `kind create cluster --retain` left. Otherwise `kind delete cluster` would delete this new cluster.
  const { dataDir } = startOptions(options, false)
  if (!launcher && dataDir && contentOf(dataDir) === 'other' && !findStarting(options.name)) removeKindRecord(resolve(dataDir))
  if (!launcher && dataDir) await options.recalled?.forgetInheritedMounts()
  if (options.restore !== undefined && !launcher && !options.cluster.container) {
    const { restoreFile } = await import('../local-clusters/restore.js')
    checkRanges(options.cluster)
    const { replicas } = withDefaults(clusterOptions, options.cluster)
    await restoreFile(options.restore, { dataDir: dataDir ?? defaultDataDir(options.name), replicas, startsNext: true })
  }
  if (!launcher) return options.detach ? detach(options, config.text, onReady) : foreground(options)
  return foreground(options, launcher).catch(async (error: unknown) => {
    await launcher.failed(messageOf(error))
    throw error
  })
}

/** The options of a start, in a form that a command in another directory can compare. */
async function comparable({ cluster, ephemeral, isCri, containerRuntimeEndpoint }: UpOptions): Promise<StartOptions> {
  const manifests = (cluster.manifests as readonly string[] | undefined)?.map((path) => resolve(path))
  return {
    ...(await withAbsolutePaths(cluster)),
    ...(manifests && { manifests }),
    ...(ephemeral && { ephemeral }),
    isCri,
    containerRuntimeEndpoint,
  }
}

const digestOfManifests = (objects: readonly object[]): string => hash('sha256', exactJson(objects))

async function mergeRunning(running: Registration, path: string): Promise<void> {
  const { mergeAndRecord } = await import('../../cluster/threads/pki/drivers/merged-kubeconfigs.js')
  await mergeAndRecord(running.dataDir, path, await readFile(ownKubeconfigOf(running), 'utf8'))
  if (running.ephemeral && running.kubeconfig !== path)
    process.stderr.write(`Warning: the cluster was not started with "${path}", so its entries stay there when it stops\n`)
}

/** The defaults for options that are neither given nor remembered. A federation hub and a cluster of several hosts get no add-ons. */
const defaultsFor = ({ federation, advertiseAddress }: ConfigFile): ConfigFile => (federation || advertiseAddress ? {} : { addons: 'all' })

async function readOptions({ file, flags }: Config<UpFlags>, command: readonly string[]): Promise<UpOptions> {
  const { name, dataDir, ephemeral: isEphemeral } = withDefaults(clusterOptions, { ...file, ...flags } as ConfigFile)
  while (command.length === 0 && findStarting(name)?.step === stoppingStep) await sleep(50)
  const startsFromDisk = command.length === 0 && !isEphemeral && !(await find(name))
  const directory = startsFromDisk ? (dataDir ?? (flags.restore === undefined ? dataDirOf(name) : defaultDataDir(name))) : undefined
  // A cluster stays in its container, even after --forget.
  const engine = directory === undefined ? undefined : containerOf(directory)?.engine
  const recalled = directory === undefined ? undefined : await recall(directory, { ...file, dataDir: directory }, flags, defaultsFor)
  const defaults = isEphemeral && command.length === 0 && !(await find(name)) ? defaultsFor(await applyClusterFlags(file, flags)) : {}
  const given = recalled?.options ?? (await applyClusterFlags({ ...defaults, ...file }, flags))
  const { ephemeral = false, ...cluster } = { ...(engine && { container: { engine } }), ...given }
  // The path is printed for other shells, which may be in other folders.
  if (cluster.kubeconfig) cluster.kubeconfig = resolve(cluster.kubeconfig)
  const isCri = String(cluster.runtime) === 'cri'
  const remembered = recalled && { recalled, containerRuntimeEndpoint: recalled.containerRuntimeEndpoint }
  return { ephemeral, ...flags, ...remembered, name, isCri, cluster: isCri ? { ...cluster, runtime: 'auto' } : cluster }
}

function printRemembered({ name, dataDir, config, cluster, recalled }: UpOptions): void {
  if (!recalled) return
  const isElsewhere = dataDir === undefined && config === undefined && cluster.dataDir !== defaultDataDir(name)
  if (isElsewhere) process.stderr.write(`Remembered data directory: ${cluster.dataDir}\n`)
  const flags = recalled.remembered
  if (flags.length > 0) process.stderr.write(`Remembered options (drop with --forget): ${flags.join(' ')}\n`)
}

function checkCombinations(options: UpOptions, command: readonly string[]): void {
  const { cluster, ephemeral, restore, containerRuntimeEndpoint, isCri } = options
  const invalid = (problem: string) => new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`)
  if (cluster.dataDir && ephemeral) throw invalid('--data-dir and --ephemeral cannot be used together')
  if (restore !== undefined && (ephemeral || command.length > 0)) throw invalid('--restore needs a data directory to restore to')
  const lasting = {
    '--data-dir (dataDir in a --config file)': cluster.dataDir,
    '--detach': options.detach,
    '--json': options.json,
    '--forget': options.forget,
  }
  const unused = Object.entries(lasting).flatMap(([flag, value]) => (value ? [flag] : []))
  if (command.length > 0 && unused.length > 0)
    throw invalid(
      `a command gets a temporary cluster, so remove ${unused.join(', ')}. To keep the cluster, run "troupe start" and then the command`,
    )
  if (restore !== undefined && cluster.store) throw invalid('--restore works only with the built-in store, not with --store')
  if (isCri && cluster.container) throw invalid('--runtime cri and --in cannot be used together')
  if (containerRuntimeEndpoint !== undefined && !isCri) throw invalid('--container-runtime-endpoint needs --runtime cri')
}

/** Enough for a program to save a little on a hostPath, and short enough not to hold up a test. */
const ephemeralGraceMs = 1_000

function startOptions({ cluster, name, ephemeral, verbose }: UpOptions, fresh: boolean): ClusterOptions {
  const { dataDir, ...rest } = cluster
  return {
    ...(ephemeral && !fresh && { stopGraceMs: ephemeralGraceMs }),
    ...rest,
    ...(fresh || ephemeral ? {} : { dataDir: dataDir ?? defaultDataDir(name) }),
    onLog: verbose ? printLog : printWarning,
  }
}

const printLog: NonNullable<ClusterOptions['onLog']> = ({ at, level, actor, message, fields }) => {
  writeLog(`${new Date(at).toISOString()} ${level} ${actor} ${message} ${fields ? JSON.stringify(fields) : ''}`)
}

/** The cluster's own warnings, such as a failed backup, are printed without --verbose too. */
const printWarning: NonNullable<ClusterOptions['onLog']> = ({ level, actor, message, fields }) => {
  if (actor === 'cluster' && level === 'warn') writeLog(`Warning: ${message}${fields ? ` ${JSON.stringify(fields)}` : ''}`)
}

type UpCluster = Cluster | ContainerCluster

async function factoryOf({ cluster: { container }, isCri, containerRuntimeEndpoint, restore, quiet }: UpOptions) {
  if (container) return (await import('../container/cluster.js')).containerClusterFactory({ ...container, restore, quiet })
  return isCri ? (await import('../cri-cluster.js')).criClusterFactory(containerRuntimeEndpoint) : createCluster
}

async function start(options: UpOptions, fresh: boolean): Promise<{ cluster: UpCluster; stopped: Promise<number> }> {
  const view = createProgressView(process.stderr, options.quiet === true)
  const { signal, stopped } = onInterrupt()
  const create = await factoryOf(options)
  const cluster = await create({ ...startOptions(options, fresh), signal }, (progress) => view.show(progress)).catch((error: unknown) => {
    view.clear()
    throw error
  })
  view.end(`Cluster "${options.name}" is up`)
  return {
    cluster,
    stopped:
      'ended' in cluster
        ? Promise.race([stopped, cluster.ended.then(({ failed }) => (failed ? exitCodes.failed : exitCodes.ok))])
        : stopped,
  }
}

async function foreground(options: UpOptions, launcher?: Launcher): Promise<number> {
  const startedAt = Date.now()
  noteStarting(options.name, 'waiting for the cluster to be ready')
  try {
    // They are read once, so that the digest is that of the objects which the cluster gets.
    const manifests = options.cluster.manifests && (await readManifests(options.cluster.manifests))
    const { cluster, stopped } = await start(manifests ? { ...options, cluster: { ...options.cluster, manifests } } : options, false)
    launcher?.started()
    const started = { startedAt, manifestsDigest: manifests ? digestOfManifests(manifests) : undefined }
    return await serve(options, cluster, started, stopped).finally(() => stop(cluster))
  } finally {
    noteStarting(options.name, undefined)
  }
}

async function serve(
  options: UpOptions,
  cluster: UpCluster,
  { startedAt, manifestsDigest }: { readonly startedAt: number; readonly manifestsDigest: string | undefined },
  stopped: Promise<number>,
): Promise<number> {
  let requestDown: (graceMs?: number) => void = () => {}
  const down = new Promise<{ code: number; graceMs: number | undefined }>((resolve) => {
    requestDown = (graceMs) => resolve({ code: exitCodes.ok, graceMs })
  })
  await options.recalled?.save()
  if (!options.ephemeral) await addToIndex(options.name, cluster.dataDir)
  const { registration, withdraw } = await publish(
    cluster,
    { name: options.name, ephemeral: options.ephemeral === true, startedAt },
    requestDown,
    { ...(await comparable(options)), manifestsDigest },
  )
  noteStarting(options.name, undefined)
  announce(registration, options)
  const { code, graceMs } = await Promise.race([stopped.then((code) => ({ code, graceMs: undefined })), down])
  noteStarting(options.name, stoppingStep)
  const hint = code === 128 + constants.signals.SIGINT ? '; press Ctrl-C again to kill its containers' : ''
  process.stderr.write(`Stopping cluster "${options.name}"${hint}\n`)
  await withdraw()
  await cluster.stop({ graceMs })
  return code
}

async function detach(options: UpOptions, configText: string | undefined, onReady?: OnReady): Promise<number> {
  const { container } = options.cluster
  // A build can take minutes, so its output belongs here and not in the log.
  if (container)
    await (await import('../container/image.js')).ensureImage({ ...container, quiet: options.quiet, signal: onInterrupt().signal })
  const view = createProgressView(process.stderr, options.quiet === true)
  const outcome = await startDetached(options.name, detachedLogOf(options.name, options.cluster.dataDir), configText)
  if (typeof outcome === 'number') return outcome
  view.end(`Cluster "${options.name}" is up in the background, process ${outcome.pid}`)
  await onReady?.(outcome)
  announce(outcome, options)
  return exitCodes.ok
}

const warn = (message: string): void => void process.stderr.write(`Warning: ${message}\n`)

/** A fresh ephemeral cluster for the life of one command, which finds it through KUBECONFIG and TROUPE_CLUSTER. */
async function runCommand(options: UpOptions, command: readonly string[]): Promise<number> {
  const env = withoutOtherClusters(process.env)
  // Checking that kubectl and helm follow KUBECONFIG means running them, so it overlaps with the cluster's start.
  const guarding = new CommandGuard({ env, code: 'CommandFailed' }).prepare(command)
  guarding.catch(() => {})
  const { cluster, stopped } = await start({ ...options, quiet: options.quiet ?? !process.stderr.isTTY }, true)
  if (isReduced(cluster.runtime) && !options.quiet) process.stderr.write(`${runtimeBanner(cluster.runtime).join('\n')}\n`)
  // Unique, so that several can run at once, also beside a cluster of the same name.
  const name = `${options.name}.${process.pid}`
  const down = (graceMs?: number) => void cluster.stop({ graceMs }).then(() => unregister(name))
  const published = await publish(cluster, { name, ephemeral: true, startedAt: Date.now() }, down).catch((error: unknown) => {
    process.stderr.write(
      `Other troupe commands cannot reach this cluster: ${messageOf(error)}. Set TROUPE_STATE_DIR to a writable folder.\n`,
    )
    return undefined
  })
  const countRequests = async (): Promise<number | undefined> =>
    options.quiet || 'container' in cluster ? undefined : countCertificateRequests(cluster, options.cluster.apiServers)
  try {
    // With --kubeconfig, kubeconfigPath is the user's file, in which another shell can select another context.
    const { argv, variables } = (await guarding)(join(cluster.dataDir, 'kubeconfig'))
    const [program = '', ...args] = argv
    const requestsBefore = await countRequests()
    const child = await spawnCommand(program, args, {
      stdio: 'inherit',
      env: { ...env, ...variables, TROUPE_CLUSTER: name },
    })
    const ended = new Promise<number>((resolve, reject) => {
      child.once('error', (error) => reject(new CodedError('CommandFailed', `Cannot run "${program}": ${spawnProblem(program, error)}`)))
      child.once('exit', (code, signal) => resolve(code ?? 128 + (signal ? constants.signals[signal] : 0)))
    })
    const interrupted = stopped.then((code) => {
      child.kill('SIGTERM')
      return code
    })
    const checked = ended.then(async (code) => {
      if (requestsBefore !== undefined && !published?.wasUsed() && (await countRequests()) === requestsBefore)
        warn(
          "the command sent no request with this cluster's kubeconfig. If it used Kubernetes, check that it left your own cluster alone.",
        )
      return code
    })
    return await Promise.race([checked, interrupted])
  } finally {
    await published?.withdraw()
    await stop(cluster)
  }
}

/** Restarts hid these crashes from whatever used the cluster. */
async function stop(cluster: UpCluster): Promise<void> {
  await cluster.stop()
  if (cluster.crashes().length > 0) process.stderr.write(`${describeCrashes(cluster.crashes())}\n`)
}
