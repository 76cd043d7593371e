/** Starts the process runtime's server. */
import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { keepServer, type RuntimeServer, type ServerProcess } from '../keep-server.js'
import { killMarked } from '../stragglers.js'
import type { ServerOptions } from './server.js'

export type { RuntimeServer }

/** Resolves when the server listens; rejects when its first start fails. */
export function startRuntimeServer(options: ServerOptions & Pick<ServerProcess, 'onEvent' | 'onCrash'>): Promise<RuntimeServer> {
  return keepServer({ ...options, spawn: () => spawnServer(options), cleanUp: () => void killMarked(`${options.cluster}/`) })
}

/**
 * Becomes the command, in a mount namespace of its own where that is possible: what the server mounts for its containers goes
 * with it, however it ends, and the machine never sees it.
 */
const ownMounts = `if unshare -m --propagation slave true 2>/dev/null; then exec unshare -m --propagation slave "$0" "$@"; fi; exec "$0" "$@"`

function spawnServer(options: ServerOptions): ChildProcess {
  const program = fileURLToPath(new URL('./server.js', import.meta.url))
  // A session of its own, so that Ctrl-C in a terminal reaches the cluster first and the server by its pipe.
  // Without NODE_OPTIONS: a test runner's loader or a debugger's flags are not the server's business and still less its
  // containers', who may not even see the loader's files. By env(1), because test runners add theirs to every spawn.
  const command = ['env', '-u', 'NODE_OPTIONS', process.execPath, program, JSON.stringify(options)]
  return spawn('sh', ['-c', ownMounts, ...command], { stdio: ['pipe', 'pipe', 'pipe'], detached: true })
}
