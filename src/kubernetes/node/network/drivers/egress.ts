/**
 * The cluster's way out. slirp4netns or pasta turns packets that leave the router into ordinary sockets of the host, so the
 * host needs no route or firewall rule. Neither is allowed to reach the host's loopback.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { CodedError, codeOf, messageOf } from '../../../../base/errors.js'
import { findTool, isNotInstalled, toolPath } from '../../../../base/machine/host-tools.js'
import { timedOut } from '../../../../base/trial-timeout.js'
import { ip } from './commands.js'

export const uplink = 'uplink'
/** Link-local, so that it hides no address that pods could otherwise reach. */
const subnet = '169.254.2'
const startTimeoutMs = 10_000
const restartMs = 1_000

const programs: Readonly<Record<string, (namespace: string) => string[]>> = {
  slirp4netns: (namespace) => [
    ...`--mtu=65520 --cidr=${subnet}.0/24 --disable-host-loopback --disable-dns --netns-type=path`.split(' '),
    namespace,
    uplink,
  ],
  pasta: (namespace) => [
    ...`--foreground --quiet --runas 0 -4 -I ${uplink} -a ${subnet}.100 -n 24 -g ${subnet}.2 --no-map-gw --no-dhcp`.split(' '),
    ...'-t none -u none -T none -U none --no-netns-quit --netns-only --netns'.split(' '),
    namespace,
  ],
}

export interface Egress {
  /** Why pods cannot reach addresses outside the cluster. */
  readonly problem?: string
  /** Whether a program did not start in time. */
  readonly isTimeout?: boolean
  close(): void
}

export async function openEgress(namespace: string): Promise<Egress> {
  try {
    accessSync('/dev/net/tun', constants.R_OK | constants.W_OK)
  } catch {
    return { problem: 'this user cannot open /dev/net/tun (its usual mode is 0666)', close() {} }
  }
  const problems: string[] = []
  let isTimeout = false
  for (const [program, argsFor] of Object.entries(programs)) {
    const startAt = (path: string) => start(namespace, program, argsFor(path))
    const launch = () => (program === 'pasta' ? withProcPath(namespace, startAt) : startAt(namespace))
    try {
      return keepRunning(await launch(), launch)
    } catch (error) {
      isTimeout ||= codeOf(error) === 'DeadlineExceeded'
      if (!isNotInstalled(program, error)) problems.push(`${program}: ${messageOf(error)}`)
    }
  }
  return { problem: problems.join('; ') || 'neither slirp4netns nor pasta is installed', isTimeout, close() {} }
}

/**
 * The AppArmor profile of pasta lets it open a namespace as /proc/PID/ns/net, but not in the data directory. The process must have no
 * capabilities, because older versions of pasta cannot inspect one that has more than they keep.
 */
async function withProcPath<T>(namespace: string, use: (path: string) => Promise<T>): Promise<T> {
  if (!findTool('setpriv')) return use(namespace)
  const command = ['setpriv', '--bounding-set=-all', '--inh-caps=-all', 'sh', '-c', 'echo; read line']
  const holder = spawn('nsenter', [`--net=${namespace}`, ...command], { stdio: 'pipe', env: { PATH: toolPath() } })
  try {
    const hasEntered = await Promise.race([once(holder.stdout, 'data').then(() => true), once(holder, 'close').then(() => false)])
    if (!hasEntered) throw new Error('cannot enter the network namespace of the router')
    return await use(`/proc/${holder.pid}/ns/net`)
  } finally {
    holder.kill('SIGKILL')
  }
}

function keepRunning(first: ChildProcess, launch: () => Promise<ChildProcess>): Egress {
  let child = first
  let closed = false
  const restart = () => void setTimeout(() => closed || launch().then(adopt, restart), restartMs).unref()
  function adopt(started: ChildProcess): void {
    child = started.once('exit', restart)
    if (closed) child.kill('SIGKILL')
  }
  adopt(first)
  return {
    close() {
      closed = true
      child.kill('SIGKILL')
    },
  }
}

/** Resolves when the program has created its interface and the default route leads there. */
async function start(namespace: string, program: string, args: readonly string[]): Promise<ChildProcess> {
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  let errors = ''
  let failure: unknown
  child.stderr.on('data', (chunk) => (errors = (errors + chunk).slice(-500)))
  child.once('error', (error) => (failure = error))
  child.once('close', (code) => (failure ??= new Error(errors.trim().split('\n').at(-1) || `exit code ${code}`)))
  const commands = [
    `link set ${uplink} mtu 65520 up`,
    `addr replace ${subnet}.100/24 dev ${uplink}`,
    `route replace default via ${subnet}.2`,
  ]
  for (let waitMs = 10; !failure; waitMs *= 2) {
    await delay(waitMs)
    try {
      await ip(namespace, commands)
      if (!failure) return child
    } catch (error) {
      if (waitMs * 2 > startTimeoutMs)
        failure ??= new CodedError('DeadlineExceeded', `${timedOut('its start', startTimeoutMs)} (${messageOf(error)})`)
    }
  }
  child.kill('SIGKILL')
  throw failure
}
