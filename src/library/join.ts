/** `troupe/join`: runs one node of a cluster in this process. See docs/guides/machines.md. */
import '../base/platform/guard-unbundled.js'
import { existsSync } from 'node:fs'
import { readdir, realpath, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { onAbort } from '../base/abort.js'
import { CodedError, messageOf } from '../base/errors.js'
import { removeTree } from '../base/machine/user-namespace.js'
import { checkCall, withCheckedOptions } from '../base/platform/check-options.js'
import { requireThreads } from '../base/platform/environment.js'
import { required, string } from '../base/schema.js'
import { kubeconfigIn } from '../cluster/join/credentials.js'
import { resetHost } from '../cluster/join/host.js'
import { NodeLifecycle, readStoredNode, type StartedNode } from '../cluster/join/lifecycle.js'
import { checkJoinOptions } from '../cluster/join/settings.js'
import { joinedNodeProblems } from '../cluster/join/status.js'
import type { JoinedNode, JoinOptions } from '../cluster/join/types.js'
import { openDataDir } from '../cluster/threads/drivers/data-dir.js'
import { describeActors, killActor } from '../cluster/threads/handle/actor-info.js'
import { journalQuery } from '../cluster/threads/handle/drivers/check-calls.js'
import { statusOf } from '../cluster/threads/status/types.js'
import { requireRealTimers } from '../kernel/thread/real-time.js'
import { ApiError } from '../kubernetes/api/meta/status.js'

export type { JoinedNode, JoinOptions } from '../cluster/join/types.js'

/** Joins a cluster, or restarts the node in `dataDir`, and resolves when the node is Ready. Rejects with a CodedError. */
export async function joinCluster(options: JoinOptions = {}): Promise<JoinedNode> {
  requireThreads()
  requireRealTimers()
  const lifecycle = new NodeLifecycle(options)
  // A caller who wants the error gets it from stop().
  const stopQuietly = () => lifecycle.stop().catch(() => {})
  try {
    checkJoinOptions(options)
    if (options.signal?.aborted) throw new CodedError('Aborted', 'aborted')
    onAbort(options.signal, stopQuietly, lifecycle.stopping)
    return withCheckedOptions('node', nodeOf(lifecycle, await lifecycle.start()), {
      status: ['rejects'],
      actors: ['rejects'],
      crashes: ['throws'],
      kill: ['rejects', 'value'],
      journal: ['throws', journalQuery],
      stop: ['rejects'],
    })
  } catch (error) {
    await stopQuietly()
    const code = error instanceof ApiError ? 'JoinRefused' : error instanceof CodedError ? error.code : 'StartFailed'
    const name = lifecycle.registeredAs
    const next = options.dataDir ? 'Join again to continue, or undo it with "troupe leave" and' : 'Remove it with'
    const remains = name ? `\nThe Node is registered. ${next} "kubectl delete node ${name}".` : ''
    const details = error instanceof CodedError ? error.details : undefined
    throw new CodedError(code, `Cannot join the cluster: ${messageOf(error)}${remains}`, { cause: error, details })
  }
}

function nodeOf(lifecycle: NodeLifecycle, started: StartedNode): JoinedNode {
  const { plan, supervisor, credentials } = started
  const crashes = () => lifecycle.journal.crashes.list()
  const { settings, nodeIp, podCidr, dataDir } = plan
  return {
    name: settings.name,
    nodeIp,
    podCidr,
    dataDir,
    kubeconfigPath: kubeconfigIn(dataDir),
    get server() {
      return credentials.transport.server()
    },
    get state() {
      return lifecycle.state === 'running' && supervisor.tree().state === 'degraded' ? 'degraded' : lifecycle.state
    },
    status: () => statusOf(lifecycle, () => joinedNodeProblems(started, crashes())),
    crashes,
    actors: () => describeActors(supervisor),
    kill: (name) => killActor(supervisor, name),
    journal: (query) => lifecycle.journal.read(query),
    stop: () => lifecycle.stop(),
    [Symbol.asyncDispose]: () => lifecycle.stop(),
  }
}

/**
 * Removes a stopped node's pods, network configuration and files from this host, and resolves with the node's name. The data directory
 * goes too, unless it holds other files. The Node object stays until an administrator deletes it.
 */
export async function leaveCluster(options: { readonly dataDir: string }): Promise<string> {
  checkCall('leaveCluster()', options ?? {}, { dataDir: required(string) })
  const path = options.dataDir
  const noNode = new CodedError('DataDirUnusable', `Cannot leave the cluster: ${path} is not the data directory of a node`)
  if (!existsSync(join(path, 'state.json'))) throw noNode
  const dataDir = await openDataDir(path)
  try {
    const stored = await readStoredNode(dataDir)
    if (!stored?.options.nodeName) throw noNode
    await resetHost(stored, dataDir.path)
    // The state goes last, so that an interrupted call can be repeated.
    for (const name of await readdir(dataDir.path)) if (nodeEntry.test(name)) await removeTree(join(dataDir.path, name))
    for (const name of ['state.json', 'version']) await rm(join(dataDir.path, name))
    await dataDir.release()
    await removeIfEmpty(dataDir.path)
    return stored.options.nodeName
  } finally {
    await dataDir.release()
  }
}

const nodeEntry = /^(kubelet|cni|runtime|runtime\.sock.*|(kubelet\.conf|kubelet-server\.pem)(\.\d+\.new)?|state\.json\.\d+\.new)$/

/** The path may be a symbolic link to the directory. A mount point stays. */
async function removeIfEmpty(path: string): Promise<void> {
  try {
    await rmdir(await realpath(path))
  } catch (error) {
    if (['ENOTEMPTY', 'EEXIST', 'EBUSY'].includes((error as NodeJS.ErrnoException).code ?? '')) return
    throw error
  }
  await rm(path, { force: true })
}
