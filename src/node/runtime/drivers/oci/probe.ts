/** Finds out whether this machine can run the OCI runtime, what it would lack, and the command that fixes that. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { messageOf } from '../../../../base/errors.js'
import { findTool, toolPath } from '../../../../kernel/drivers/host-tools.js'
import { assignedIds, type SubordinateIds, spawnInUserNamespace, subordinateIds } from '../../../../kernel/drivers/user-namespace.js'

export type EngineName = 'crun' | 'runc'

/** How to start the runtime server on this machine. */
export interface OciSetup {
  readonly engine: EngineName
  readonly rootless: boolean
  readonly ids?: SubordinateIds | undefined
  /** A command that runs its arguments in a cgroup v2 subtree that systemd delegates to the user. Empty if there is none. */
  readonly scope: readonly string[]
}

export interface OciProbe {
  /** Absent when the runtime cannot work. */
  readonly setup?: OciSetup
  /** Why it cannot work, or else what it lacks. */
  readonly problems: readonly string[]
  /** One shell command that fixes as many of the problems as possible. */
  readonly fix?: string
}

const installCommands = { 'apt-get': 'apt-get install', dnf: 'dnf install', pacman: 'pacman -S', zypper: 'zypper install' }
type PackageManager = keyof typeof installCommands

interface Requirement {
  /** Any one of these programs will do. */
  readonly programs: readonly string[]
  readonly package: string
  readonly renamed?: Partial<Record<PackageManager, string>>
  /** What does not work without it. Absent: nothing works. */
  readonly neededFor?: string
}

const severalUsers = 'images that use a user other than root, such as nginx, redis and postgres'

const requirements: readonly Requirement[] = [
  { programs: ['unshare'], package: 'util-linux' },
  { programs: ['nsenter'], package: 'util-linux' },
  { programs: ['ip'], package: 'iproute2', renamed: { dnf: 'iproute' } },
  { programs: ['nft'], package: 'nftables' },
  { programs: ['slirp4netns', 'pasta'], package: 'slirp4netns', neededFor: 'traffic from pods to the outside' },
  {
    programs: ['conntrack'],
    package: 'conntrack-tools',
    renamed: { 'apt-get': 'conntrack' },
    neededFor: 'moving UDP flows to new Service endpoints',
  },
  {
    programs: ['script'],
    package: 'util-linux',
    renamed: { 'apt-get': 'bsdutils', dnf: '/usr/bin/script' },
    neededFor: 'terminals (kubectl exec -t)',
  },
]
const idMapper: Requirement = {
  programs: ['newuidmap'],
  package: 'shadow',
  renamed: { 'apt-get': 'uidmap', dnf: 'shadow-utils' },
  neededFor: severalUsers,
}

/** Kernel settings that forbid user namespaces: name, forbidding value, allowing value. */
const userNamespaceSwitches = [
  ['kernel.apparmor_restrict_unprivileged_userns', '1', '0'],
  ['kernel.unprivileged_userns_clone', '0', '1'],
  ['user.max_user_namespaces', '0', '15000'],
] as const

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '')

export async function probeOci(): Promise<OciProbe> {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
    return { problems: [`containers need Linux on x64 or arm64, and this is ${process.platform} on ${process.arch}`] }
  const wanted = process.env['TROUPE_OCI_ENGINE']
  const engines = (['crun', 'runc'] as const).filter((name) => !wanted || name === wanted)
  if (!engines[0]) return { problems: [`TROUPE_OCI_ENGINE is "${wanted}", and it must be crun or runc`] }
  const rootless = process.getuid?.() !== 0
  const needed: Requirement[] = [{ programs: engines, package: engines[0] }, ...requirements, ...(rootless ? [idMapper] : [])]
  const missing = needed.filter(({ programs }) => !programs.some(findTool))
  const [{ ids, failure, idsFailure }, scope] = await Promise.all([tryNamespaces(rootless), rootless ? delegatedScope() : []])
  const switches = userNamespaceSwitches.filter(
    ([name, off]) => rootless && failure && readText(`/proc/sys/${name.replace('.', '/')}`) === off,
  )
  const lacksRange = rootless && !assignedIds()
  const commands = [
    ...installCommand(missing),
    ...switches.map(([name, , on]) => `sysctl -w ${name}=${on}`),
    ...(lacksRange ? [assignRangeCommand()] : []),
  ]
  const fix = commands.length ? { fix: commands.map((command) => (rootless ? `sudo ${command}` : command)).join(' && ') } : {}

  const fatal = missing.filter(({ neededFor }) => !neededFor).map(({ programs }) => `${programs.join(' or ')} is not installed`)
  if (switches[0]) fatal.push(`user namespaces are forbidden by ${switches[0][0]}=${switches[0][1]}`)
  else if (failure) fatal.push(`cannot set up ${rootless ? 'user ' : ''}namespaces (${failure})`)
  const engine = engines.find(findTool)
  if (fatal.length || !engine) return { problems: fatal, ...fix }

  const problems = missing.map(({ programs, neededFor }) => `${neededFor}: ${programs.join(' or ')} is not installed`)
  if (lacksRange) problems.push(`${severalUsers}: you have no range in /etc/subuid and /etc/subgid`)
  if (idsFailure) problems.push(`${severalUsers}: cannot map your subuid range (${idsFailure})`)
  return { setup: { engine, rootless, ids, scope }, problems, ...fix }
}

function installCommand(missing: readonly Requirement[]): string[] {
  const manager = (Object.keys(installCommands) as PackageManager[]).find(findTool)
  if (!manager || !missing.length) return []
  return [`${installCommands[manager]} ${[...new Set(missing.map((each) => each.renamed?.[manager] ?? each.package))].join(' ')}`]
}

/** Assigns the first range above all that other users have. */
function assignRangeCommand(): string {
  const taken = [...`${readText('/etc/subuid')}\n${readText('/etc/subgid')}`.matchAll(/:(\d+):(\d+)$/gm)]
  const first = taken.reduce((end, [, start, count]) => Math.max(end, Number(start) + Number(count)), 100_000)
  const range = `${first}-${first + 65_535}`
  return `usermod --add-subuids ${range} --add-subgids ${range} "$USER"`
}

/** Does what every pod needs, in throwaway namespaces: first with the user's subordinate ids, then without. */
async function tryNamespaces(rootless: boolean): Promise<{ ids?: SubordinateIds; failure?: string; idsFailure?: string }> {
  const steps = [
    'mount -n -t sysfs -o ro sysfs /sys',
    findTool('ip') && 'ip link add a0 type veth peer name b0',
    findTool('nft') && 'nft add table ip trial',
  ]
  const args = ['-mnpf', '--mount-proc', 'sh', '-ec', steps.filter(Boolean).join('\n')]
  const options = { env: { PATH: toolPath() }, timeout: 30_000, killSignal: 'SIGKILL' } as const
  if (!rootless) return { failure: await failureOf(spawn('unshare', args, options)) }
  const trial = (ids?: SubordinateIds) => failureOf(spawnInUserNamespace(['unshare', ...args], { ...options, ids }))
  const ids = subordinateIds()
  const idsFailure = ids ? await trial(ids) : ''
  return ids && !idsFailure ? { ids } : { failure: await trial(), idsFailure }
}

async function delegatedScope(): Promise<string[]> {
  if (!existsSync('/sys/fs/cgroup/cgroup.controllers') || !findTool('systemd-run')) return []
  const base = ['systemd-run', '--user', '--scope', '--quiet', '--collect', '--property=Delegate=yes']
  // Newer versions would expand dollar signs in our scripts, and stop the whole scope after one OOM kill. Older ones lack these options.
  const options = ['--property=OOMPolicy=continue', '--expand-environment=no']
  for (const count of [2, 1, 0]) {
    const command = [...base, ...options.slice(0, count)]
    if (!(await failureOf(spawn('env', [...command, 'true'], { timeout: 10_000 })))) return command
  }
  return []
}

/** The first line of a failed command's error output; empty on success. */
async function failureOf(child: ChildProcess): Promise<string> {
  let errors = ''
  child.stderr?.on('data', (chunk: Buffer) => (errors += String(chunk)))
  return once(child, 'close').then(
    ([code, signal]) => (code === 0 ? '' : errors.trim().split('\n')[0] || `ended with ${signal ?? code}`),
    messageOf,
  )
}
