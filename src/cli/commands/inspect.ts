/** `troupe status`, `ps`, `kubeconfig`, `kill` and `down`: questions and orders to a cluster that runs. */
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { isAlive, isSuspended } from '../../cluster/drivers/process-identity.js'
import type { ActorInfo } from '../../index.js'
import { type ClusterStatus, sendCommand } from '../command-socket.js'
import { exitCodes } from '../exit-codes.js'
import { megabytes, print, table } from '../output.js'
import { find, findStarting, ownKubeconfigOf, processOf, registrationOf, unregister } from '../registry.js'
import { receiveText } from '../socket-client.js'

export interface InspectOptions {
  readonly name: string
  readonly json?: boolean
  readonly check?: boolean
}

/** Longer than the cluster's own checks take when a part of it is silent. */
const statusTimeoutMs = 45_000
const crashesShownMax = 5

export async function status({ name, json = false, check }: InspectOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const found = JSON.parse(await receiveText(socket, { method: 'GET', path: '/status', timeoutMs: statusTimeoutMs })) as ClusterStatus
  print(found, json, ({ state, server, kubeconfig, dataDir, etcd, pid, startedAt, actors, problems = [], crashes = [] }) =>
    [
      `Name         ${name}`,
      `State        ${state}`,
      `API server   ${server}`,
      `Kubeconfig   ${kubeconfig}`,
      `Data         ${dataDir}`,
      ...(etcd
        ? [`etcd         ${etcd.endpoints.join(',')}`, `             --cacert ${etcd.ca} --cert ${etcd.certificate} --key ${etcd.key}`]
        : []),
      `Process      ${pid}, up ${Math.round((Date.now() - startedAt) / 1000)} s`,
      `Actors       ${actors.running} of ${actors.total} running, ${actors.restarts} restarts, ${actors.dormant ?? 0} dormant`,
      ...problems.map(({ actor, message }) => `Problem      ${actor}: ${message}`),
      ...(crashes.length > crashesShownMax ? [`Crash        (${crashes.length - crashesShownMax} earlier ones are in --json)`] : []),
      ...crashes
        .slice(-crashesShownMax)
        .map(({ at, actor, message }) => `Crash        ${new Date(at).toISOString()} ${actor}: ${message.split('\n')[0]}`),
    ].join('\n'),
  )
  return check && (found.state !== 'running' || found.problems?.length) ? exitCodes.failed : exitCodes.ok
}

export async function ps({ name, json = false }: InspectOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const actors = await sendCommand<ActorInfo[]>(socket, 'GET', '/actors')
  print(actors, json, (all) =>
    table(
      ['ACTOR', 'ROLE', 'SUPERVISOR', 'STATE', 'INCARNATION', 'RESTARTS', 'MAILBOX', 'HEAP', 'CPU', 'LAST EXIT', 'NOTES'],
      all.map((actor) => [
        actor.name,
        actor.role,
        actor.path.slice(1).join('/') || '-',
        actor.state,
        String(actor.incarnation),
        String(actor.restarts),
        actor.mailbox === undefined ? '-' : String(actor.mailbox),
        megabytes(actor.heapBytes),
        actor.load === undefined ? '-' : `${(actor.load * 100).toFixed(1)}%`,
        actor.lastExit ?? '-',
        actor.dormant ? 'dormant' : (actor.problems?.join('; ') ?? '-'),
      ]),
    ),
  )
  return exitCodes.ok
}

export async function kubeconfig({ name }: InspectOptions): Promise<number> {
  process.stdout.write(await readFile(ownKubeconfigOf(await registrationOf(name)), 'utf8'))
  return exitCodes.ok
}

export async function kill({ name }: InspectOptions, actor: string): Promise<number> {
  const { socket } = await registrationOf(name)
  const response = await sendCommand<{ killed: boolean } | undefined>(socket, 'POST', `/actors/${encodeURIComponent(actor)}/kill`)
  process.stderr.write(
    response?.killed === false ? `Nothing was killed: "${actor}" is not running\n` : `Killed "${actor}"; its supervisor starts it again\n`,
  )
  return exitCodes.ok
}

/** Stops a cluster and waits until its process is gone; nothing to do is success. */
export async function down({ name }: InspectOptions): Promise<number> {
  const registration = await find(name)
  if (!registration) return cancelStart(name)
  const { localPid, isRunning } = processOf(registration)
  if (localPid && isSuspended(localPid)) process.kill(localPid, 'SIGCONT')
  await sendCommand(registration.socket, 'POST', '/down')
  // The process of `troupe up -- COMMAND` lives as long as its command, which may be waiting for us.
  const outlivesCluster = name.endsWith(`.${registration.pid}`)
  while (outlivesCluster ? await find(name) : await isRunning()) await sleep(20)
  process.stderr.write(`Cluster "${name}" is down\n`)
  return exitCodes.ok
}

/** Ends a start that is in progress, and forgets a process that was killed. */
async function cancelStart(name: string): Promise<number> {
  const starting = findStarting(name)
  if (starting) {
    process.kill(starting.pid, 'SIGTERM')
    if (isSuspended(starting.pid)) process.kill(starting.pid, 'SIGCONT')
    while (isAlive(starting.pid, starting.processStart)) await sleep(20)
  }
  if (!(await find(name))) await unregister(name).catch(() => {})
  process.stderr.write(`Cluster "${name}" is ${starting ? 'down' : 'not running'}\n`)
  return exitCodes.ok
}
