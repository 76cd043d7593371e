/**
 * Finds out whether a kubectl or helm uses the kubeconfig that it is given. It may be a launcher, such as a mise shim or MicroK8s's, that
 * chooses a cluster itself. The only evidence is a request at a listener of our own.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { messageOf } from '../base/errors.js'
import { spawnCommand } from './spawn-command.js'
import { awaitTrial, type TrialResult } from './trial.js'

export type ClientName = 'kubectl' | 'helm'

export interface Client {
  readonly name: ClientName
  /** A name on the PATH, or a path. */
  readonly program: string
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string
}

export interface ClientTrial extends TrialResult {
  readonly hasArrived: boolean
  readonly hasStarted: boolean
}

/** A launcher may wait for a cluster that is out of reach. */
const timeoutMs = 30_000

/** Each read names `id`, and replaces the credentials, so that one that strays cannot log in to the user's cluster. */
const reads: Readonly<Record<ClientName, (id: string) => string[]>> = {
  kubectl: (id) => ['get', `--raw=/${id}`, `--user=${id}`, '--request-timeout=10s'],
  helm: (id) => ['history', id, `--kube-token=${id}`],
}

const versions: Readonly<Record<ClientName, readonly string[]>> = { kubectl: ['version', '--client'], helm: ['version'] }

export const clientNameOf = (program: string): ClientName | undefined =>
  /^(?:microk8s\.)?(kubectl|helm)\d?(?:\.(?:exe|cmd|bat))?$/.exec(basename(program))?.[1] as ClientName | undefined

/** Runs a read with KUBECONFIG set. `flagsFor` names the kubeconfig by flags too. */
export async function tryClient(client: Client, flagsFor: (kubeconfig: string) => readonly string[] = () => []): Promise<ClientTrial> {
  const id = `troupe-${randomUUID()}`
  let hasArrived = false
  const server = createServer(({ url = '' }, response) => {
    hasArrived ||= url.includes(id)
    // Helm goes on to its read only if /version answers.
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

/** Whether the client works, but its read does not arrive. One that cannot run at all, such as a shim without a version, does no harm. */
export async function strays(client: Client): Promise<boolean> {
  const { hasArrived, hasStarted, isTimeout } = await tryClient(client)
  if (hasArrived || !hasStarted) return false
  return isTimeout || (await run(client, versions[client.name])).failure === ''
}

async function run({ program, env, cwd }: Client, args: readonly string[]): Promise<Omit<ClientTrial, 'hasArrived'>> {
  try {
    const child = spawnCommand(program, args, { env, cwd, stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true })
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
