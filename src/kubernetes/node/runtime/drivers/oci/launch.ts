/**
 * Starts the OCI runtime's server in new mount, PID and IPC namespaces, and in a user namespace when rootless. When the server exits, the
 * kernel kills every container and drops every mount. It stays in the host's network namespace, where it pulls images.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { homeDirectory, toolPath } from '../../../../../base/machine/host-tools.js'
import { removeTree, spawnInUserNamespace } from '../../../../../base/machine/user-namespace.js'
import { pnpFlags } from '../../../../../base/node-flags.js'
import { posixShell } from '../../../../../base/shell.js'
import { networkFlags } from '../../../../images/node-options.js'
import { keepServer, type RuntimeServer, type ServerProcess } from '../keep-server.js'
import { removeDeadGroups } from '../stragglers.js'
import { installProgram } from './programs.js'
import type { OciServerOptions } from './server.js'

export type { Registries } from './server.js'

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

/**
 * The shell script of process 1. It moves to new namespaces (see init-process.ts), starts the server in the old ones, and stays to reap
 * orphans, which Node would not do. If it may not enter the machine's network, as when rootless, neither may a pod.
 */
const initScript = `exec 7</proc/self/ns/mnt 8</proc/self/ns/net 9</proc/self/ns/uts
new='--mount --propagation slave' old=--mount=/proc/1/fd/7 machine='--net=/proc/1/fd/8 --uts=/proc/1/fd/9' directory=$PWD
if nsenter $machine true 2>/dev/null; then new="$new --net --uts" old="$old $machine"; fi
cd /
exec unshare $new sh -c 'nsenter "$@"; exit $?' troupe-runtime $old sh -c 'cd "$0" 2>/dev/null; exec "$@"' "$directory" "$@"`

const enterNamespaces = `unset NODE_OPTIONS; export TROUPE_HOST_PID=$$
exec unshare -mipf --mount-proc --kill-child --propagation slave sh -c ${posixShell.quote(initScript)} troupe-runtime "$@"`

/**
 * Rootless containers share the server's keyring, because a user may have only 200 keys. This command prefix keeps the keys of the user's
 * login session out of it. It is empty where the directory is mounted noexec.
 */
function withOwnKeyring(directory: string): string[] {
  const program = installProgram(directory, 'keyring')
  try {
    accessSync(program, constants.X_OK)
    return [program, '/usr/bin/env']
  } catch {
    return []
  }
}

function spawnServer(options: OciServerOptions): ChildProcess {
  const { rootless, ids, scope } = options.setup
  if (!rootless) removeDeadGroups()
  const program = fileURLToPath(new URL('./server.js', import.meta.url))
  // Every spawn copies the server's page tables, so its heap is kept small.
  const server = [
    process.execPath,
    '--max-semi-space-size=2',
    ...pnpFlags(process),
    ...networkFlags(process.env['NODE_OPTIONS'] ?? '', process.execArgv),
    program,
  ]
  const script = `${scope.length ? enterLeafGroup : ''}\n${enterNamespaces}`
  const env = { ...process.env, PATH: toolPath(), HOME: homeDirectory() ?? '/', TROUPE_OCI_OPTIONS: JSON.stringify(options) }
  // A session of its own, so that Ctrl-C reaches only the cluster, which then stops the server.
  const spawnOptions = { env, detached: true }
  const args = ['-c', script, 'sh', ...server]
  if (!rootless) return spawn('sh', args, spawnOptions)
  return spawnInUserNamespace([...withOwnKeyring(options.directory), 'sh', ...args], { ...spawnOptions, ids, prefix: scope })
}
