/** Starts the process runtime's server. */

import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { pnpFlags } from '../../../../../base/node-flags.js'
import { keepServer, type RuntimeServer, type ServerProcess } from '../keep-server.js'
import { killMarked } from '../stragglers.js'
import type { ServerOptions } from './server.js'

/** Resolves when the server listens; rejects when its first start fails. */
export function startRuntimeServer(options: ServerOptions & Pick<ServerProcess, 'onEvent' | 'onCrash'>): Promise<RuntimeServer> {
  return keepServer({ ...options, spawn: () => spawnServer(options), cleanUp: () => void killMarked(`${options.cluster}/`) })
}

/**
 * Executes the command in its own mount namespace, if possible. The server's mounts are then invisible to the host, and disappear however
 * the server exits.
 */
const ownMounts = `if unshare -m --propagation slave true 2>/dev/null; then exec unshare -m --propagation slave "$0" "$@"; fi; exec "$0" "$@"`

function spawnServer(options: ServerOptions): ChildProcess {
  const program = fileURLToPath(new URL('./server.js', import.meta.url))
  // The server gets its own session, so Ctrl-C in a terminal reaches only the cluster, which then closes the server's pipe. NODE_OPTIONS is
  // unset, because a test runner's loader or debugger flags must not reach the server or its containers, which may not see the loader's
  // files. This uses env(1), because test runners add their options to every spawn.
  const command = ['env', '-u', 'NODE_OPTIONS', process.execPath, ...pnpFlags(process), program, JSON.stringify(options)]
  return spawn('sh', ['-c', ownMounts, ...command], { stdio: ['pipe', 'pipe', 'pipe'], detached: true })
}
