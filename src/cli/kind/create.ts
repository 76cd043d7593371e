import { fileURLToPath } from 'node:url'
import { codeOf, messageOf } from '../../base/errors.js'
import { defaultKubernetesVersion } from '../../base/kubernetes-version.js'
import { posixShell } from '../../base/shell.js'
import type { ConfigFile } from '../../cluster/config/config-file.js'
import { openKubeconfig } from '../../cluster/threads/pki/drivers/kubeconfig-file.js'
import { formatDuration, parseDuration } from '../../kubernetes/api/meta/duration.js'
import { readConfigText } from '../config.js'
import { launchDetached } from '../detach.js'
import { addKindRecord, findKindCluster, type KindCluster, troupeNameOf } from '../local-clusters/kind-record.js'
import { knownClusters } from '../local-clusters/known-clusters.js'
import { detachedLogOf, find, findStarting } from '../local-clusters/registry.js'
import { isReduced, runtimeBanner } from '../runtime-banner.js'
import { pathForMerge } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { translateKindFile } from './config/translate.js'
import { removeKindCluster } from './delete.js'
import { mergeKubeconfigOf } from './export.js'
import { log, quoted } from './output.js'

const troupeMain = fileURLToPath(new URL('../main.js', import.meta.url))
const defaultConfig = 'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n'
const containerVariables = ['DOCKER_NETWORK', 'PODMAN_NETWORK', 'CONTAINERD_SNAPSHOTTER'].map((name) => `KIND_EXPERIMENTAL_${name}`)

/**
 * The flags that make a cluster resemble kind's. Only the system add-on is enabled, because scripts install their own ingress controller
 * and metrics server, with which the other add-ons would collide. They are passed as flags and not in the configuration file, because a
 * later `troupe start --config` replaces all options that came from a file.
 */
const likeKind = ['--addons', 'system', '--default-provisioner', 'rancher.io/local-path']

export async function createCluster(line: CommandLine): Promise<void> {
  await create(line).catch((cause: unknown) => {
    throw new Error(`failed to create cluster: ${messageOf(cause)}`, { cause })
  })
}

/** Appended to errors, whose advice may name flags of `troupe start` that kind does not have. */
const flagNote = '\nFor a remedy that needs one of Troupe\'s flags, give this file to "troupe start --config".'

async function create(line: CommandLine): Promise<void> {
  const { flags } = line
  const { kindName, options, warnings } = await translate(line)
  const context = `kind-${kindName}`
  await checkNameIsFree(kindName)
  const { path } = await openKubeconfig(pathForMerge(flags.kubeconfig), kindName, context)
  const cluster = addKindRecord({ kindName, nodes: options.nodeNames ?? [] })
  if (!cluster) throw alreadyExists(kindName)
  log(`Creating cluster ${quoted(kindName)} ...`)
  for (const warning of warnings) log(`Warning: ${warning}`)
  for (const name of containerVariables) if (process.env[name]) log(`Warning: ${name} has no effect, because nodes are not containers`)
  try {
    await start(cluster, options, line)
    await mergeKubeconfigOf(kindName, path)
  } catch (error) {
    if (flags.retain) log(`Kept the cluster's files. Its log is ${detachedLogOf(cluster.name, cluster.dataDir)}`)
    else await removeKindCluster(cluster, []).catch((cause: unknown) => log(`Warning: cannot clean up: ${messageOf(cause)}`))
    throw error
  }
  const kubeconfigFlag = flags.kubeconfig ? ` --kubeconfig ${posixShell.word(flags.kubeconfig)}` : ''
  log(`Set kubectl context to "${context}"`)
  log(`You can now use your cluster with:\n\nkubectl cluster-info --context ${context}${kubeconfigFlag}\n`)
  log(`This is a Troupe cluster. See its actors with "troupe ps --name ${cluster.name}".`)
}

async function translate({ flags, givenName }: CommandLine): Promise<ReturnType<typeof translateKindFile>> {
  const { name, text } = flags.config ? await readConfigText(flags.config) : { name: '', text: defaultConfig }
  try {
    return translateKindFile(name, text, {}, { name: givenName, image: flags.image || undefined, env: process.env })
  } catch (cause) {
    throw flags.config && codeOf(cause) === 'FileUnusable' ? new Error(`${messageOf(cause)}${flagNote}`, { cause }) : cause
  }
}

const alreadyExists = (kindName: string): Error => new Error(`node(s) already exist for a cluster with the name ${quoted(kindName)}`)

async function checkNameIsFree(kindName: string): Promise<void> {
  if (findKindCluster(kindName)) throw alreadyExists(kindName)
  const name = troupeNameOf(kindName)
  if ((await knownClusters()).some((other) => other.name === name) || (await find(name)) || findStarting(name))
    throw new Error(
      `Troupe has a cluster named "${name}" that the kind command did not create. Choose another --name, or run "troupe delete --name ${name}"`,
    )
}

/** Returns the engine in whose container the cluster runs. Undefined on Linux, where no container is needed. */
function containerEngine(): 'docker' | 'podman' | undefined {
  if (process.platform === 'linux') return undefined
  return process.env['KIND_EXPERIMENTAL_PROVIDER'] === 'podman' ? 'podman' : 'docker'
}

async function start({ name, dataDir }: KindCluster, options: ConfigFile, { flags }: CommandLine): Promise<void> {
  const engine = containerEngine()
  // Building the image can take minutes, so it is done here, where the user sees its output, and not in the background process.
  if (engine) await (await import('../container/image.js')).ensureImage({ engine, quiet: flags.quiet })
  const step = `Starting Troupe with Kubernetes ${options.kubernetesVersion ?? defaultKubernetesVersion}`
  log(` • ${step}  ...`)
  const startedAt = Date.now()
  const args = [
    troupeMain,
    'up',
    '--detach',
    '--config',
    '-',
    ...likeKind,
    ...(engine ? ['--in', engine] : []),
    ...(Number(flags.verbosity) > 0 ? ['--verbose'] : []),
  ]
  const outcome = await launchDetached(name, detachedLogOf(name, dataDir), { args, input: JSON.stringify({ ...options, name }) })
  process.stderr.write(outcome.warnings)
  if (!('registration' in outcome)) {
    log(` ✗ ${step}`)
    throw new Error(`${outcome.cause ?? outcome.log.trim()}${flags.config ? flagNote : ''}`)
  }
  log(` ✓ ${step}`)
  const { runtime } = outcome.registration
  if (runtime && isReduced(runtime)) log(runtimeBanner(runtime, ` --name ${name}`).join('\n'))
  if (parseDuration(flags.wait ?? '0')) log(` • Ready after ${formatDuration(Math.round((Date.now() - startedAt) / 1000) * 1000)} 💚`)
}
