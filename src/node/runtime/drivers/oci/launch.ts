/**
 * Starts the OCI runtime's server in new mount, PID and IPC namespaces, and in a user namespace when rootless. When the server exits, the
 * kernel kills every container and drops every mount. It stays in the host's network namespace, where it pulls images.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { homedir } from 'node:os'
import { fileURLToPath } from 'node:url'
import { toolPath } from '../../../../kernel/drivers/host-tools.js'
import { removeTree, spawnInUserNamespace } from '../../../../kernel/drivers/user-namespace.js'
import { keepServer, type RuntimeServer, type ServerProcess } from '../keep-server.js'
import { removeDeadGroups } from '../stragglers.js'
import type { OciServerOptions } from './server.js'

/** Resolves when the server listens; rejects when its first start fails. */
export async function startOciServer(options: OciServerOptions & Pick<ServerProcess, 'onEvent' | 'onCrash'>): Promise<RuntimeServer> {
  const server = await keepServer({ ...options, spawn: () => spawnServer(options) })
  return {
    ...server,
    async stop() {
      await server.stop()
      // Writable layers are of no use any more. The next start removes whatever is left.
      await removeTree(options.directory).catch(() => {})
    },
  }
}

/** cgroup v2 enables controllers only in a group without processes, so the server moves out of its scope into a leaf. */
const enterLeafGroup = `export TROUPE_CGROUP="$(sed -n 's/^0:://p' /proc/self/cgroup)"
mkdir "/sys/fs/cgroup$TROUPE_CGROUP/server" && echo 0 > "/sys/fs/cgroup$TROUPE_CGROUP/server/cgroup.procs"`

/** The inner shell stays as process 1 and reaps orphans, which Node would not do. */
const enterNamespaces = `unset NODE_OPTIONS; export TROUPE_HOST_PID=$$
exec unshare -mipf --mount-proc --kill-child --propagation slave sh -c '"$@"; exit $?' troupe-runtime "$@"`

function spawnServer(options: OciServerOptions): ChildProcess {
  const { rootless, ids, scope } = options.setup
  if (!rootless) removeDeadGroups()
  const program = fileURLToPath(new URL('./server.js', import.meta.url))
  // Every spawn copies the server's page tables, so its heap is kept small.
  const server = [process.execPath, '--max-semi-space-size=2', program]
  const script = `${scope.length ? enterLeafGroup : ''}\n${enterNamespaces}`
  const env = { ...process.env, PATH: toolPath(), HOME: homedir(), TROUPE_OCI_OPTIONS: JSON.stringify(options) }
  // A session of its own, so that Ctrl-C reaches only the cluster, which then stops the server.
  const spawnOptions = { env, detached: true }
  const args = ['-c', script, 'sh', ...server]
  if (!rootless) return spawn('sh', args, spawnOptions)
  return spawnInUserNamespace(['sh', ...args], { ...spawnOptions, ids, prefix: scope })
}
