/** `troupe status`, `ps`, `kubeconfig`, `kill` and `down`. */

import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { hostName } from '../../base/cluster-names.js'
import { openToPods } from '../../base/machine/internal-servers.js'
import { shellOf } from '../../base/shell.js'
import { describePorts } from '../../cluster/config/published-ports.js'
import { isAlive, isSuspended } from '../../cluster/threads/drivers/process-identity.js'
import { printable } from '../../kubernetes/why/format.js'
import { fullTable, terminalTable } from '../actor-table.js'
import { exitCodes } from '../exit-codes.js'
import { type ServiceUrl, urlOf } from '../local-clusters/exposed.js'
import {
  find,
  findStarting,
  ownKubeconfigOf,
  processOf,
  type Registration,
  registrationOf,
  stoppingStep,
  unregister,
} from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { post } from '../local-clusters/socket/client.js'
import { print } from '../output.js'

export interface InspectOptions {
  readonly name: string
  readonly json?: boolean
  readonly check?: boolean
  readonly gracePeriod?: number
  readonly internal?: boolean
  readonly all?: boolean
}

/** Longer than the cluster's own checks take when a part of it is silent. */
export const statusTimeoutMs = 45_000
const crashesShownMax = 5
const urlsShownMax = 40
const loopbackInUrl = /(?<=\/\/)(127\.[\d.]+|localhost|\[::1?\])(?=:)/

export async function status({ name, json = false, check }: InspectOptions): Promise<number> {
  const { socket, runtime } = await registrationOf(name, 'start it with "troupe start"')
  const { exposed, ...found } = await call(socket, 'process.status', {}, { timeoutMs: statusTimeoutMs })
  const reach = { publishedPorts: found.publishedPorts, isInContainer: found.container !== undefined, isSimulated: runtime?.name === 'sim' }
  const urls = exposed?.map((one) => urlOf(one, reach))
  print(
    { ...found, urls },
    json,
    ({ state, server, kubeconfig, dataDir, container, etcd, pid, startedAt, actors, problems = [], crashes = [] }) =>
      [
        `Name         ${name}`,
        `State        ${state}`,
        `API server   ${server}`,
        `Kubeconfig   ${kubeconfig}`,
        `Data         ${dataDir}`,
        ...(container ? [`Container    ${container.name}, in ${container.engine}`] : []),
        ...(found.publishedPorts ? [`Published    ${describePorts(found.publishedPorts)}`] : []),
        ...(etcd
          ? [
              `etcd         ${etcd.endpoints.join(',')}`,
              `             ${['--cacert', etcd.ca, '--cert', etcd.certificate, '--key', etcd.key].map(shellOf(process).word).join(' ')}`,
            ]
          : []),
        `Process      ${pid}, up ${Math.round(Math.max(0, Date.now() - startedAt) / 1000)} s`,
        `Actors       ${actors.total} in all, ${actors.running} running, ${actors.dormant} dormant, ${actors.restarts} restarts`,
        ...urlLines(urls ?? []),
        ...(found.urlsError ? [`URLs         unknown: ${printable(found.urlsError)}`] : []),
        ...problems.map(({ actor, message }) => `Problem      ${actor}: ${message}`),
        ...(crashes.length > crashesShownMax ? [`Crash        (${crashes.length - crashesShownMax} earlier ones are in --json)`] : []),
        ...crashes
          .slice(-crashesShownMax)
          .map(({ at, actor, message }) => `Crash        ${new Date(at).toISOString()} ${actor}: ${message.split('\n')[0]}`),
      ].join('\n'),
  )
  const isDegraded = found.state === 'degraded' || Boolean(found.problems?.length)
  return isDegraded || (check && found.state !== 'running') ? exitCodes.failed : exitCodes.ok
}

function urlLines(urls: readonly ServiceUrl[]): string[] {
  const lines = urls.slice(0, urlsShownMax).map(({ type, namespace, name, url, host, note }) => {
    const words = [`${namespace}/${name}`, url, host && `with the header "Host: ${host}"`, note && `(${note})`]
    return printable(`${type.padEnd(13)}${words.filter(Boolean).join('  ')}`)
  })
  return urls.length > urlsShownMax ? [...lines, `             (${urls.length - urlsShownMax} more URLs are in --json)`] : lines
}

export async function ps({ name, json = false, all = false }: InspectOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const actors = await call(socket, 'actors')
  const { isTTY, columns } = process.stdout
  print(actors, json, () => (isTTY ? terminalTable(actors, columns || 80, all) : fullTable(actors)))
  return exitCodes.ok
}

/** Opens the API server to the pods of this user's other clusters, and returns the kubeconfig with the address at which they reach it. */
export function forPods(kubeconfig: string, { server, dataDir }: Registration): string {
  openToPods(Number(new URL(server).port || 443), dataDir)
  return kubeconfig.replaceAll(server, server.replace(loopbackInUrl, hostName))
}

export async function kubeconfig({ name, internal }: InspectOptions): Promise<number> {
  const registration = await registrationOf(name)
  const text = await readFile(ownKubeconfigOf(registration), 'utf8')
  process.stdout.write(internal ? forPods(text, registration) : text)
  return exitCodes.ok
}

export async function kill({ name }: InspectOptions, actor: string): Promise<number> {
  const { socket } = await registrationOf(name)
  const wasKilled = await call(socket, 'kill', { name: actor })
  process.stderr.write(
    wasKilled ? `Killed "${actor}"; its supervisor starts it again\n` : `Nothing was killed: "${actor}" is not running\n`,
  )
  return exitCodes.ok
}

/** Succeeds if the cluster is not running. */
export async function down({ name, gracePeriod }: InspectOptions): Promise<number> {
  process.stderr.write(`Cluster "${name}" is ${(await stopCluster(name, gracePeriod)) ? 'down' : 'not running'}\n`)
  return exitCodes.ok
}

/** Stops a cluster and waits for its process to exit. Resolves with false if it had none. */
export async function stopCluster(name: string, gracePeriod?: number): Promise<boolean> {
  const registration = await find(name)
  if (!registration) return cancelStart(name)
  const { localPid, isRunning } = processOf(registration)
  if (localPid && isSuspended(localPid)) process.kill(localPid, 'SIGCONT')
  await post(registration.socket, gracePeriod === undefined ? '/down' : `/down?graceMs=${gracePeriod}`)
  // The process of `troupe up -- COMMAND` lives as long as its command, which may be waiting for us.
  const outlivesCluster = name.endsWith(`.${registration.pid}`)
  while (outlivesCluster ? await find(name) : await isRunning()) await sleep(20)
  return true
}

/** Cancels a start in progress, waits for a stop in progress, and removes the record of a killed process. */
async function cancelStart(name: string): Promise<boolean> {
  const starting = findStarting(name)
  if (starting) {
    if (starting.step !== stoppingStep) process.kill(starting.pid, 'SIGTERM')
    if (isSuspended(starting.pid)) process.kill(starting.pid, 'SIGCONT')
    while (isAlive(starting.pid, starting.processStart)) await sleep(20)
  }
  if (!(await find(name))) await unregister(name).catch(() => {})
  return starting !== undefined
}
