/** `troupe up`: starts a cluster and keeps it up until it is told to stop; or runs one command on a fresh one. */

import { spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { join, resolve } from 'node:path'
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { ConfigFile } from '../../cluster/arguments/config-file.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../index.js'
import { type AddonFlags, addonOptions } from '../addon-options.js'
import { type ComponentWords, componentOptions, readConfig } from '../cluster-options.js'
import { serveCommands } from '../command-socket.js'
import { type Launcher, launcherOfThisProcess, startDetached } from '../detach.js'
import { exitCodes } from '../exit-codes.js'
import { onInterrupt } from '../interrupt.js'
import { print } from '../output.js'
import { createProgressView } from '../progress.js'
import { commandSocket, defaultDataDir, find, noteStarting, ownKubeconfigOf, type Registration, register, unregister } from '../registry.js'
import { runtimeBanner } from '../runtime-banner.js'

export interface UpOptions extends ComponentWords, AddonFlags {
  readonly name: string
  readonly nodes: number
  readonly runtime: NonNullable<ClusterOptions['runtime']> | 'cri'
  readonly containerRuntimeEndpoint?: string
  readonly port: number
  readonly advertiseAddress?: string
  readonly sharedThreads?: readonly string[]
  readonly apiservers?: number
  readonly etcdPort?: number
  readonly store?: string
  readonly etcdCafile?: string
  readonly etcdCertfile?: string
  readonly etcdKeyfile?: string
  readonly federation?: boolean
  readonly clusterFailureThreshold?: number
  readonly pki?: string
  readonly takeOver?: boolean
  readonly tlsSan?: readonly string[]
  readonly dataDir?: string
  readonly ephemeral?: boolean
  readonly kubeconfig?: string
  readonly chaos?: boolean
  readonly manifests?: readonly string[]
  readonly startTimeout?: number
  readonly restore?: string
  readonly backupDir?: string
  readonly backupInterval?: number
  readonly backupKeep?: number
  /** What the configuration file says, when there is one. */
  readonly file?: ConfigFile
  /** Whether an option came from the command line, not from its default. */
  readonly isGiven?: (option: string) => boolean
  readonly detach?: boolean
  readonly json?: boolean
  readonly quiet?: boolean
  readonly verbose?: boolean
}

/** Runs the command; the promise is its exit code. */
export async function up(given: UpOptions, command: readonly string[]): Promise<number> {
  const options = given.config === undefined ? given : await withConfigFile(given)
  if (options.dataDir && options.ephemeral)
    throw new CodedError('InvalidOption', 'Cannot start a cluster: --data-dir and --ephemeral cannot be used together')
  if (options.restore !== undefined && (options.ephemeral || command.length > 0))
    throw new CodedError('InvalidOption', 'Cannot start a cluster: --restore needs a data directory to restore to')
  if (options.restore !== undefined && options.store !== undefined)
    throw new CodedError('InvalidOption', 'Cannot start a cluster: --restore works only with the built-in store, not with --store')
  if (options.containerRuntimeEndpoint !== undefined && options.runtime !== 'cri')
    throw new CodedError('InvalidOption', 'Cannot start a cluster: --container-runtime-endpoint needs --runtime cri')
  if (command.length > 0) return runCommand(options, command)
  const running = await find(options.name)
  if (running && options.restore !== undefined)
    throw new CodedError('NotEmpty', `Cannot restore: cluster "${options.name}" is running. Choose another --name`)
  if (running) {
    process.stderr.write(`Cluster "${options.name}" is already running. Options for its start take effect only after "troupe down".\n`)
    if (options.kubeconfig) await mergeRunning(running, options.kubeconfig)
    announce(running, options)
    return exitCodes.ok
  }
  const launcher = launcherOfThisProcess()
  if (options.restore !== undefined && !launcher) {
    const { restoreFile } = await import('./store-files.js')
    const replicas = options.file?.replicas ?? 3
    await restoreFile(options.restore, { dataDir: options.dataDir ?? defaultDataDir(options.name), replicas, startsNext: true })
  }
  if (!launcher) return options.detach ? detach(options) : foreground(options)
  return foreground(options, launcher).catch(async (error: unknown) => {
    await launcher.failed(messageOf(error))
    throw error
  })
}

async function mergeRunning(running: Registration, path: string): Promise<void> {
  const { mergeKubeconfig } = await import('../../cluster/drivers/kubeconfig-file.js')
  await mergeKubeconfig(path, await readFile(ownKubeconfigOf(running), 'utf8'))
  if (running.ephemeral && running.kubeconfig !== path)
    process.stderr.write(`Warning: the cluster was not started with "${path}", so its entries stay there when it stops\n`)
}

/** The file's options where the command line says nothing. */
async function withConfigFile(given: UpOptions): Promise<UpOptions> {
  const file = await readConfig(given)
  const names = ['name', 'nodes', 'runtime', 'port', 'dataDir', 'ephemeral', 'kubeconfig', 'chaos'] as const
  const said = names.filter((name) => file[name] !== undefined && !given.isGiven?.(name))
  return { ...given, ...Object.fromEntries(said.map((name) => [name, file[name]])), file }
}

async function clusterOptions(options: UpOptions, fresh: boolean): Promise<ClusterOptions> {
  const ephemeral = fresh || options.ephemeral === true
  const { file = {} } = options
  const { ephemeral: _, dataDir: __, ...rest } = file
  return {
    ...rest,
    ...(await componentOptions(options, file)),
    name: options.name,
    ...(options.isGiven?.('nodes') === false ? {} : { nodes: options.nodes }),
    ...(options.advertiseAddress === undefined ? {} : { advertiseAddress: options.advertiseAddress }),
    runtime: options.runtime === 'cri' ? 'auto' : options.runtime,
    port: options.port,
    ...(options.apiservers === undefined ? {} : { apiServers: options.apiservers }),
    ...(options.etcdPort === undefined ? {} : { etcdPort: options.etcdPort }),
    ...(options.sharedThreads ? { sharedThreads: options.sharedThreads } : {}),
    ...addonOptions(options, file),
    ...storeOptions(options),
    ...federationOptions(options.federation ?? file.federation, options.clusterFailureThreshold),
    ...(options.pki === undefined ? {} : { pki: options.pki }),
    ...(options.takeOver ? { takeOver: true } : {}),
    ...(options.tlsSan?.length ? { tlsSans: options.tlsSan } : {}),
    ...(ephemeral ? {} : { dataDir: options.dataDir ?? defaultDataDir(options.name) }),
    ...(options.kubeconfig ? { kubeconfig: options.kubeconfig } : {}),
    ...(options.chaos ? { chaos: true } : {}),
    ...(options.manifests?.length ? { manifests: options.manifests } : {}),
    ...(options.startTimeout === undefined ? {} : { startTimeoutMs: options.startTimeout }),
    ...backupOptions(options),
    ...(options.verbose
      ? {
          onLog: ({ at, level, actor, message, fields }) =>
            void process.stderr.write(
              `${new Date(at).toISOString()} ${level} ${actor} ${message} ${fields ? JSON.stringify(fields) : ''}\n`,
            ),
        }
      : { onLog: printWarning }),
  }
}

/** The cluster's own warnings, such as a failed backup, are printed without --verbose too. */
const printWarning: NonNullable<ClusterOptions['onLog']> = ({ level, actor, message, fields }) => {
  if (actor === 'cluster' && level === 'warn') process.stderr.write(`Warning: ${message}${fields ? ` ${JSON.stringify(fields)}` : ''}\n`)
}

function storeOptions({ store, etcdCafile, etcdCertfile, etcdKeyfile }: UpOptions): Pick<ClusterOptions, 'store'> {
  if (store === undefined) {
    if (etcdCafile !== undefined || etcdCertfile !== undefined || etcdKeyfile !== undefined)
      throw new CodedError('InvalidOption', 'Cannot start a cluster: --etcd-cafile, --etcd-certfile and --etcd-keyfile need --store')
    return {}
  }
  if (!store.startsWith('etcd='))
    throw new CodedError('InvalidOption', `Cannot start a cluster: --store is "${store}", it must be etcd=URL[,URL...]`)
  const files = [etcdCafile, etcdCertfile, etcdKeyfile].map((file) => (file === undefined ? undefined : resolve(file)))
  const [ca, certificate, key] = files
  const endpoints = store.slice('etcd='.length).split(',').filter(Boolean)
  return {
    store: { etcd: { endpoints, ...(ca ? { ca } : {}), ...(certificate ? { certificate } : {}), ...(key ? { key } : {}) } },
  }
}

function backupOptions({ backupDir, backupInterval, backupKeep }: UpOptions): Pick<ClusterOptions, 'backup'> {
  if (backupDir === undefined) {
    if (backupInterval !== undefined || backupKeep !== undefined)
      throw new CodedError('InvalidOption', 'Cannot start a cluster: --backup-interval and --backup-keep need --backup-dir')
    return {}
  }
  return {
    backup: {
      directory: resolve(backupDir),
      ...(backupInterval === undefined ? {} : { intervalMs: backupInterval }),
      ...(backupKeep === undefined ? {} : { keep: backupKeep }),
    },
  }
}

async function start(options: UpOptions, fresh: boolean): Promise<{ cluster: Cluster; stopped: Promise<number> }> {
  const view = createProgressView(process.stderr, options.quiet === true)
  const { signal, stopped } = onInterrupt()
  const create =
    options.runtime === 'cri' ? (await import('../cri-cluster.js')).criClusterFactory(options.containerRuntimeEndpoint) : createCluster
  const cluster = await create({ ...(await clusterOptions(options, fresh)), signal }, (progress) => view.show(progress))
  view.end(`Cluster "${options.name}" is up`)
  return { cluster, stopped }
}

/** Makes the cluster reachable by other `troupe` commands. `down` is called for `troupe down`. */
async function publish(
  cluster: Cluster,
  entry: Pick<Registration, 'name' | 'ephemeral' | 'startedAt'>,
  down: () => void,
): Promise<{ registration: Registration; withdraw(): Promise<void> }> {
  const socket = await commandSocket(cluster.name)
  const commands = await serveCommands(socket, cluster, entry.startedAt, down)
  const { server, kubeconfigPath: kubeconfig, dataDir, runtime } = cluster
  const registration = { ...entry, pid: process.pid, server, socket, kubeconfig, dataDir, runtime }
  await register(registration).catch(async (error: unknown) => {
    await commands.close()
    throw error
  })
  return { registration, withdraw: () => unregister(entry.name).then(commands.close) }
}

async function foreground(options: UpOptions, launcher?: Launcher): Promise<number> {
  const startedAt = Date.now()
  noteStarting(options.name, 'waiting for the cluster to be ready')
  try {
    const { cluster, stopped } = await start(options, false)
    launcher?.started()
    return await serve(options, cluster, startedAt, stopped).finally(() => stop(cluster))
  } finally {
    noteStarting(options.name, undefined)
  }
}

async function serve(options: UpOptions, cluster: Cluster, startedAt: number, stopped: Promise<number>): Promise<number> {
  let askedDown: () => void = () => {}
  const down = new Promise<number>((resolve) => {
    askedDown = () => resolve(exitCodes.ok)
  })
  const { registration, withdraw } = await publish(
    cluster,
    { name: options.name, ephemeral: options.ephemeral === true, startedAt },
    askedDown,
  )
  noteStarting(options.name, undefined)
  announce(registration, options)
  const code = await Promise.race([stopped, down])
  process.stderr.write(`Stopping cluster "${options.name}"\n`)
  await withdraw()
  return code
}

/** The first commands for a cluster that starts without nodes. */
function setUpCommands({ federation, advertiseAddress, file, runtime }: UpOptions, nameFlag: string): string[] | undefined {
  if (federation ?? file?.federation) return [`troupe federation join MEMBER --cluster-kubeconfig FILE${nameFlag}`, 'kubectl get clusters']
  if (runtime === 'cri' || runtime === 'sim' || !(advertiseAddress ?? file?.advertiseAddress)) return undefined
  return [`troupe token create --print-join-command${nameFlag}   # run the printed line on each worker`, 'kubectl get nodes']
}

function announce(registration: Registration, options: UpOptions): void {
  const { server, kubeconfig, name, runtime } = registration
  const nameFlag = name === 'troupe' ? '' : ` --name ${name}`
  const setUp = setUpCommands(options, nameFlag)
  const commands = setUp ?? [
    'kubectl get nodes',
    "kubectl create deployment web --image=busybox -- sh -c 'while true; do echo hello; sleep 1; done'",
  ]
  const stop = `"troupe down${nameFlag}"${options.detach ? '' : ' or Ctrl-C'}`
  print(registration, options.json ?? false, () =>
    [
      `API server   ${server}`,
      `Kubeconfig   ${kubeconfig}`,
      ...(runtime && !setUp ? runtimeBanner(runtime) : []),
      '',
      'Use it from another shell:',
      `  export KUBECONFIG=${kubeconfig}`,
      ...commands.map((command) => `  ${command}`),
      '',
      `See its actors with "troupe ps${nameFlag}", kill one with "troupe kill ACTOR${nameFlag}", stop it with ${stop}.`,
    ].join('\n'),
  )
}

async function detach(options: UpOptions): Promise<number> {
  const view = createProgressView(process.stderr, options.quiet === true)
  const logPath = join(options.dataDir ? `${resolve(options.dataDir)}.log` : defaultDataDir(`${options.name}.log`), 'up.log')
  const outcome = await startDetached(options.name, logPath)
  if (typeof outcome === 'number') return outcome
  view.end(`Cluster "${options.name}" is up in the background, process ${outcome.pid}`)
  announce(outcome, options)
  return exitCodes.ok
}

/** A fresh ephemeral cluster for the life of one command, which finds it through KUBECONFIG and TROUPE_CLUSTER. */
async function runCommand(options: UpOptions, [program = '', ...args]: readonly string[]): Promise<number> {
  const given = { '--data-dir': options.dataDir, '--detach': options.detach, '--json': options.json }
  const unused = Object.entries(given).flatMap(([flag, value]) => (value ? [flag] : []))
  // Not an error, because a released version accepted them.
  if (unused.length > 0)
    process.stderr.write(`Warning: a command runs on a temporary cluster, so these have no effect: ${unused.join(', ')}\n`)
  const { cluster, stopped } = await start({ ...options, quiet: options.quiet ?? !process.stderr.isTTY }, true)
  if (cluster.runtime.skipped && !options.quiet) process.stderr.write(`${runtimeBanner(cluster.runtime).join('\n')}\n`)
  // Unique, so that several can run at once, also beside a cluster of the same name.
  const name = `${options.name}.${process.pid}`
  const down = () => void cluster.stop().then(() => unregister(name))
  const published = await publish(cluster, { name, ephemeral: true, startedAt: Date.now() }, down).catch((error: unknown) => {
    process.stderr.write(
      `Other troupe commands cannot reach this cluster: ${messageOf(error)}. Set TROUPE_STATE_DIR to a writable folder.\n`,
    )
    return undefined
  })
  try {
    const child = spawn(program, args, {
      stdio: 'inherit',
      env: { ...process.env, KUBECONFIG: cluster.kubeconfigPath, TROUPE_CLUSTER: name },
    })
    const ended = new Promise<number>((resolve, reject) => {
      child.once('error', (error) => reject(new CodedError('CommandFailed', `Cannot run "${program}": ${error.message}`)))
      child.once('exit', (code, signal) => resolve(code ?? 128 + (signal ? constants.signals[signal] : 0)))
    })
    const interrupted = stopped.then((code) => {
      child.kill('SIGTERM')
      return code
    })
    return await Promise.race([ended, interrupted])
  } finally {
    await published?.withdraw()
    await stop(cluster)
  }
}

/** Restarts hid these crashes from whatever used the cluster. */
async function stop(cluster: Cluster): Promise<void> {
  await cluster.stop()
  if (cluster.crashes().length > 0) process.stderr.write(`${describeCrashes(cluster.crashes())}\n`)
}

function federationOptions(federation: ClusterOptions['federation'], failureThresholdMs?: number): Pick<ClusterOptions, 'federation'> {
  if (failureThresholdMs === undefined) return federation ? { federation } : {}
  if (!federation) throw new CodedError('InvalidOption', 'Cannot start a cluster: --cluster-failure-threshold needs --federation')
  return { federation: { failureThresholdMs } }
}
