/**
 * Tests whether a kubectl or helm program uses the kubeconfig that it is given. The program may be a launcher that chooses a cluster
 * itself, such as a mise shim or MicroK8s's kubectl. A trial gives it a kubeconfig for a temporary listener on loopback, and passes only if
 * the program's request arrives there.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { messageOf } from '../errors.js'
import { spawnCommand } from './spawn-command.js'
import { awaitTrial, type TrialResult } from './trial.js'

export const clientNames = ['kubectl', 'helm'] as const

export type ClientName = (typeof clientNames)[number]

export interface Client {
  readonly name: ClientName
  /** A name on the PATH, or a path. */
  readonly program: string
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string | undefined
}

export interface ClientTrial extends TrialResult {
  /** Whether the program's request reached the listener. */
  readonly hasArrived: boolean
  /** Whether the program's process could be started. */
  readonly hasStarted: boolean
}

/** A launcher may wait for a cluster that is out of reach. */
const timeoutMs = 30_000

/**
 * The arguments of the trial's read. The request contains `id`, so that the listener can recognize it. The read also overrides the
 * credentials, so that a request that goes to the user's own cluster cannot log in there.
 */
const reads: Readonly<Record<ClientName, (id: string) => string[]>> = {
  kubectl: (id) => ['get', `--raw=/${id}`, `--user=${id}`, '--request-timeout=10s'],
  helm: (id) => ['history', id, `--kube-token=${id}`],
}

const versions: Readonly<Record<ClientName, readonly string[]>> = { kubectl: ['version', '--client'], helm: ['version'] }

export const clientNameOf = (program: string): ClientName | undefined =>
  /^(?:microk8s\.)?(kubectl|helm)\d?(?:\.(?:exe|cmd|bat))?$/.exec(basename(program))?.[1] as ClientName | undefined

/** Runs a trial with KUBECONFIG set. `flagsFor` can return flags that also select the trial's kubeconfig. */
export async function tryClient(client: Client, flagsFor: (kubeconfig: string) => readonly string[] = () => []): Promise<ClientTrial> {
  const id = `troupe-${randomUUID()}`
  let hasArrived = false
  const server = createServer(({ url = '' }, response) => {
    hasArrived ||= url.includes(id)
    // Helm sends its read only after a request for /version has succeeded.
    response.writeHead(url.includes(id) ? 403 : 200, { 'content-type': 'application/json' }).end('{}')
  })
  const directory = await mkdtemp(join(tmpdir(), 'troupe-trial-'))
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const kubeconfig = join(directory, 'kubeconfig')
    await writeFile(kubeconfig, kubeconfigOf(id, (server.address() as AddressInfo).port), { mode: 0o600 })
    const env = { ...client.env, KUBECONFIG: kubeconfig, KUBECACHEDIR: directory, HELM_DRIVER: undefined }
    const result = await run({ ...client, env }, [...flagsFor(kubeconfig), ...reads[client.name](id)])
    return { ...result, hasArrived }
  } finally {
    server.close().closeAllConnections()
    await rm(directory, { recursive: true, force: true })
  }
}

/** Whether the client cannot run at all, such as a shim with no version selected. Such a client cannot change any cluster. */
export async function isBroken(client: Client): Promise<boolean> {
  const { failure, isTimeout } = await run(client, versions[client.name])
  return failure !== '' && !isTimeout
}

/** Whether the client runs, but its read does not reach the listener. */
export async function strays(client: Client): Promise<boolean> {
  const { hasArrived, hasStarted } = await tryClient(client)
  return hasStarted && !hasArrived && !(await isBroken(client))
}

async function run({ program, env, cwd }: Client, args: readonly string[]): Promise<Omit<ClientTrial, 'hasArrived'>> {
  try {
    const child = await spawnCommand(program, args, { env, cwd, stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true })
    return { ...(await awaitTrial(program, child, timeoutMs)), hasStarted: child.pid !== undefined }
  } catch (error) {
    return { output: '', failure: messageOf(error), isTimeout: false, hasStarted: false }
  }
}

const kubeconfigOf = (name: string, port: number): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server: `http://127.0.0.1:${port}` } }],
    users: [{ name, user: {} }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  })
