/** `troupe list`. */
import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { isLocked } from '../../cluster/threads/drivers/directory-lock.js'
import { exitCodes } from '../exit-codes.js'
import { containerOf } from '../local-clusters/container-record.js'
import { type KnownCluster, knownClusters } from '../local-clusters/known-clusters.js'
import { print, table } from '../output.js'

/** An item of `troupe list --json`. */
interface ListedCluster {
  readonly name: string
  /** 'busy': it is starting or stopping, or another program uses its directory. 'deleting': `troupe delete` has not finished. */
  readonly state: 'running' | 'stopped' | 'busy' | 'deleting'
  /** Absent if the data directory does not record it. */
  readonly runtime?: string
  /** 'docker' or 'podman', if the cluster was started with --in. */
  readonly engine?: string
  readonly dataDir: string
  readonly ephemeral: boolean
  /** The rest is present while it runs. */
  readonly server?: string
  readonly kubeconfig?: string
  readonly pid?: number
  readonly startedAt?: number
}

async function describe({ name, dataDir, registration }: KnownCluster): Promise<ListedCluster> {
  const runtime = registration?.runtime?.name ?? (peekState(dataDir)['runtime'] as string | undefined)
  const engine = (registration?.container ?? containerOf(dataDir))?.engine
  const common = { ...(runtime && { runtime }), ...(engine && { engine }), dataDir }
  if (registration) {
    const { ephemeral, server, kubeconfig, pid, startedAt } = registration
    return { name, state: 'running', ...common, ephemeral, server, kubeconfig, pid, startedAt }
  }
  const state = contentOf(dataDir) === 'deleting' ? 'deleting' : (await isLocked(dataDir)) ? 'busy' : 'stopped'
  return { name, state, ...common, ephemeral: false }
}

export async function list({ json = false }: { readonly json?: boolean }): Promise<number> {
  const clusters = await Promise.all((await knownClusters()).map(describe))
  if (clusters.length === 0 && !json) process.stderr.write('No clusters. Start one with "troupe start".\n')
  else
    print(clusters, json, (all) =>
      table(
        ['NAME', 'STATE', 'RUNTIME', 'API SERVER', 'DATA'],
        all.map(({ name, state, runtime = '-', engine, server = '-', dataDir, ephemeral }) => [
          name,
          state,
          engine ? `${runtime} in ${engine}` : runtime,
          server,
          ephemeral ? '(temporary)' : dataDir,
        ]),
      ),
    )
  return exitCodes.ok
}
