/** Finds out whether this machine can run the OCI runtime, what it would lack, and the command that fixes that. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { serverProfiles } from '../../../../../base/machine/apparmor-profiles.js'
import { findTool, toolPath } from '../../../../../base/machine/host-tools.js'
import { awaitTrial } from '../../../../../base/machine/trial.js'
import { assignedIds, type SubordinateIds, spawnInUserNamespace, subordinateIds } from '../../../../../base/machine/user-namespace.js'
import { type NftFeature, nftFeatures } from '../../../../../base/nft-features.js'
import { posixShell } from '../../../../../base/shell.js'
import { timeoutAdvice } from '../../../../../base/trial-timeout.js'

export type EngineName = 'crun' | 'runc'

/** How to start the runtime server on this machine. */
export interface OciSetup {
  readonly engine: EngineName
  readonly rootless: boolean
  readonly ids?: SubordinateIds | undefined
  /** A command that runs its arguments in a cgroup v2 subtree that systemd delegates to the user. Empty if there is none. */
  readonly scope: readonly string[]
}

/** Something that this machine lacks. It has a command, advice or both. */
export interface OciFinding {
  readonly check: 'system' | 'programs' | 'namespaces' | 'subuids' | 'nftables' | 'tun' | 'egress' | 'cgroups' | 'apparmor'
  /** Whether the runtime cannot work at all. */
  readonly isFatal: boolean
  readonly problem: string
  /** The programs of which one must be installed. */
  readonly missing?: readonly string[]
  readonly command?: string
  readonly advice?: string
}

export interface OciProbe {
  /** Absent when the runtime cannot work. */
  readonly setup?: OciSetup
  /** Why it cannot work, or else what it lacks. */
  readonly problems: readonly string[]
  /** One shell command that fixes as many of the problems as possible. */
  readonly fix?: string
  readonly findings: readonly OciFinding[]
}

const installCommands = { 'apt-get': 'apt-get install', dnf: 'dnf install', pacman: 'pacman -S', zypper: 'zypper install', apk: 'apk add' }
type PackageManager = keyof typeof installCommands

interface Requirement {
  /** Any one of these programs will do. */
  readonly programs: readonly string[]
  readonly package: string
  readonly renamed?: Partial<Record<PackageManager, string>>
  /** What does not work without it. Absent: nothing works. */
  readonly neededFor?: string
  readonly check?: OciFinding['check']
}

const severalUsers = 'images that use a user other than root, such as nginx, redis and postgres'
const egress = 'traffic from pods to the outside'

const requirements: readonly Requirement[] = [
  { programs: ['unshare'], package: 'util-linux' },
  { programs: ['nsenter'], package: 'util-linux' },
  { programs: ['pivot_root'], package: 'util-linux' },
  { programs: ['ip'], package: 'iproute2', renamed: { dnf: 'iproute' } },
  { programs: ['tc'], package: 'iproute2', renamed: { dnf: 'iproute-tc', apk: 'iproute2-tc' }, neededFor: 'bandwidth faults' },
  { programs: ['nft'], package: 'nftables' },
  { programs: ['slirp4netns', 'pasta'], package: 'slirp4netns', neededFor: egress, check: 'egress' },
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
  renamed: { 'apt-get': 'uidmap', dnf: 'shadow-utils', apk: 'shadow-subids' },
  check: 'subuids',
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
  const { setup, findings } = await examine()
  const commands = [...new Set(findings.flatMap(({ command }) => command ?? []))]
  const fatal = findings.filter(({ isFatal }) => isFatal)
  return {
    ...(setup && !fatal.length ? { setup } : {}),
    problems: (fatal.length ? fatal : findings).map(({ problem }) => problem),
    // A command that leaves the runtime unusable is no fix.
    ...(commands.length && fatal.every(({ command }) => command) ? { fix: commands.join(' && ') } : {}),
    findings,
  }
}

async function examine(): Promise<{ setup?: OciSetup; findings: OciFinding[] }> {
  const unusable = (problem: string, advice: string) => ({ findings: [{ check: 'system', isFatal: true, problem, advice } as const] })
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
    return unusable(
      `containers need Linux on x64 or arm64, and this is ${process.platform} on ${process.arch}`,
      'Run real images with "troupe up --in docker" or "troupe up --in podman"',
    )
  const wanted = process.env['TROUPE_OCI_ENGINE']
  const engines = (['crun', 'runc'] as const).filter((name) => !wanted || name === wanted)
  if (!engines[0]) return unusable(`TROUPE_OCI_ENGINE is "${wanted}", and it must be crun or runc`, 'Correct or unset TROUPE_OCI_ENGINE')
  const rootless = process.getuid?.() !== 0
  const [trial, delegation] = await Promise.all([tryNamespaces(rootless), rootless ? delegatedScope() : noScope])
  const findings = [
    ...missingPrograms([{ programs: engines, package: engines[0] }, ...requirements, ...(rootless ? [idMapper] : [])]),
    ...namespaceFindings(trial, rootless),
    ...(rootless ? idFindings(trial) : []),
    ...nftFindings(trial),
    ...tunFindings(),
    ...delegation.findings,
    ...profileFindings(),
  ]
    .map(forEngineKernel)
    .map((finding) => (rootless && finding.command ? { ...finding, command: `sudo ${finding.command}` } : finding))
  const engine = engines.find(findTool)
  return { ...(engine ? { setup: { engine, rootless, ids: trial.ids, scope: delegation.scope } } : {}), findings }
}

/** The container of `troupe up --in` cannot load modules, and on macOS and Windows neither can its user. */
function forEngineKernel(finding: OciFinding): OciFinding {
  const { command, ...rest } = finding
  if (process.env['TROUPE_CONTAINER'] !== '1' || !command?.startsWith('modprobe')) return finding
  return {
    ...rest,
    advice: `Update the container engine (Docker Desktop must be 4.35 or later), or run "sudo ${command}" on its Linux machine`,
  }
}

/** These have no command, because only the user knows whether the machine needs the profile. */
function profileFindings(): OciFinding[] {
  return serverProfiles().map((name) => ({
    check: 'apparmor',
    isFatal: false,
    problem: `images that run ${name}: this machine's AppArmor profile for it also confines it in pods`,
    advice: `Unless this machine runs that server itself, unload the profile until the next boot:\nprintf %s ${posixShell.word(name)} | sudo tee /sys/kernel/security/apparmor/.remove`,
  }))
}

/** They share one command, which installs all that is missing. */
function missingPrograms(needed: readonly Requirement[]): OciFinding[] {
  const missing = needed.filter(({ programs }) => !programs.some(findTool))
  const manager = (Object.keys(installCommands) as PackageManager[]).find(findTool)
  const packages = [...new Set(missing.map((each) => (manager && each.renamed?.[manager]) ?? each.package))].join(' ')
  return missing.map(({ programs, neededFor, check = 'programs' }) => ({
    check,
    isFatal: !neededFor,
    missing: programs,
    problem: `${neededFor ? `${neededFor}: ` : ''}${programs.join(' or ')} is not installed`,
    ...(manager ? { command: `${installCommands[manager]} ${packages}` } : { advice: `Install these packages: ${packages}` }),
  }))
}

function namespaceFindings({ failure, isTimeout }: Trial, rootless: boolean): OciFinding[] {
  if (!failure) return []
  const base = { check: 'namespaces', isFatal: true } as const
  if (isTimeout) return [{ ...base, problem: failure, advice: timeoutAdvice }]
  const switches = userNamespaceSwitches.filter(([name, off]) => rootless && readText(`/proc/sys/${name.replace('.', '/')}`) === off)
  if (switches.length)
    return switches.map(([name, off, on]) => ({
      ...base,
      problem: `user namespaces are forbidden by ${name}=${off}`,
      command: `sysctl -w ${name}=${on}`,
      advice: `To keep it after a reboot, put ${name}=${on} in /etc/sysctl.d/troupe.conf`,
    }))
  const problem = `cannot set up ${rootless ? 'user ' : ''}namespaces (${failure})`
  if (/unknown device type/i.test(failure)) return [{ ...base, problem, command: 'modprobe veth' }]
  return [
    {
      ...base,
      problem,
      advice: `Inside a container, start it with --privileged. Otherwise ${rootless ? 'run Troupe as root, or ' : ''}use "troupe up --in docker"`,
    },
  ]
}

function idFindings({ idsFailure, failure }: Trial): OciFinding[] {
  const finding = (cause: string) => ({ check: 'subuids', isFatal: false, problem: `${severalUsers}: ${cause}` }) as const
  if (!assignedIds()) return [{ ...finding('you have no range in /etc/subuid and /etc/subgid'), command: assignRangeCommand() }]
  if (!idsFailure || failure) return []
  const advice = 'Reinstall newuidmap and newgidmap, which must be setuid root, and do not start Troupe with no_new_privs'
  return [{ ...finding(`cannot map your subuid range (${idsFailure})`), advice }]
}

function nftFindings({ refused }: Trial): OciFinding[] {
  const modules = [...new Set(refused.flatMap(({ feature }) => feature.modules))].join(' ')
  const fatal = refused.filter(({ feature }) => !feature.neededFor)
  const groups = [fatal, ...refused.filter((one) => !fatal.includes(one)).map((one) => [one])].filter((group) => group.length > 0)
  return groups.map((group) => ({
    check: 'nftables',
    isFatal: group === fatal,
    problem: `${group === fatal ? '' : `${group[0]?.feature.neededFor}: `}nftables lacks ${group.map(({ feature }) => feature.name).join(', ')} (${group[0]?.error})`,
    command: `modprobe -a ${modules}`,
    advice: 'If a module is not found, reboot after a kernel update, or use a kernel that has it ("wsl --update" on WSL 2)',
  }))
}

function tunFindings(): OciFinding[] {
  const device = '/dev/net/tun'
  try {
    closeSync(openSync(device, 'r+'))
    return []
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return [
      {
        check: 'tun',
        isFatal: false,
        problem: `${egress}: cannot open ${device} (${code})`,
        command: code === 'EACCES' ? `chmod 0666 ${device}` : 'modprobe tun',
        advice: `Inside a container, start it with --device ${device}`,
      },
    ]
  }
}

/** Assigns the first range above all that other users have. */
function assignRangeCommand(): string {
  const taken = [...`${readText('/etc/subuid')}\n${readText('/etc/subgid')}`.matchAll(/:(\d+):(\d+)$/gm)]
  const first = taken.reduce((end, [, start, count]) => Math.max(end, Number(start) + Number(count)), 100_000)
  const range = `${first}-${first + 65_535}`
  return `usermod --add-subuids ${range} --add-subgids ${range} "$USER"`
}

interface Trial {
  readonly failure: string
  readonly isTimeout: boolean
  readonly refused: readonly { readonly feature: NftFeature; readonly error: string }[]
  readonly ids?: SubordinateIds
  readonly idsFailure?: string
}

/** Loads the tables in its arguments all at once, and if that fails, each alone. Prints the number and error of each that is refused. */
const tryTables = `printf '%s\\n' "$@" | nft -f - >/dev/null 2>&1 && exit
i=0; for table; do error=$(printf '%s\\n' "$table" | nft -f - 2>&1) || printf 'refused %s %s\\n' $i "$error"; i=$((i + 1)); done`

/** Does what every pod needs, in throwaway namespaces: first with the user's subordinate ids, then without. */
async function tryNamespaces(rootless: boolean): Promise<Trial> {
  const steps = [
    'mount -n -t sysfs -o ro sysfs /sys',
    findTool('ip') && 'ip link add a0 type veth peer name b0',
    findTool('nft') && tryTables,
  ]
  const args = [
    '-mnpf',
    '--mount-proc',
    '--kill-child',
    'sh',
    '-ec',
    steps.filter(Boolean).join('\n'),
    'sh',
    ...nftFeatures.map(({ commands }) => commands),
  ]
  const options = { env: { PATH: toolPath(), LC_ALL: 'C' } }
  if (!rootless) return trialOf(spawn('unshare', args, options))
  const trial = (ids?: SubordinateIds) => trialOf(spawnInUserNamespace(['unshare', ...args], { ...options, ids }))
  const ids = subordinateIds()
  if (!ids) return trial()
  const withIds = await trial(ids)
  return withIds.failure && !withIds.isTimeout ? { ...(await trial()), idsFailure: withIds.failure } : { ...withIds, ids }
}

async function trialOf(child: ChildProcess): Promise<Trial> {
  const { output, failure, isTimeout } = await awaitTrial('the trial of namespaces and nftables', child)
  const refused = nftFeatures.flatMap((feature, i) => {
    const error = new RegExp(`^refused ${i} (?:.*Error: )?(.*)`, 'm').exec(output)?.[1]
    return error === undefined ? [] : [{ feature, error }]
  })
  return { failure, isTimeout, refused }
}

const noScope = { scope: [], findings: [] }
/** Below the 25 s after which systemd-run gives up on D-Bus with an ordinary error. */
const scopeTimeoutMs = 24_000

async function delegatedScope(): Promise<{ scope: string[]; findings: OciFinding[] }> {
  if (!existsSync('/sys/fs/cgroup/cgroup.controllers') || !findTool('systemd-run')) return noScope
  const base = ['systemd-run', '--user', '--scope', '--quiet', '--collect', '--property=Delegate=yes']
  // Newer versions would expand dollar signs in our scripts, and stop the whole scope after one OOM kill. Older ones lack these options.
  const options = ['--property=OOMPolicy=continue', '--expand-environment=no']
  for (const count of [2, 1, 0]) {
    const scope = [...base, ...options.slice(0, count)]
    const { failure, isTimeout } = await awaitTrial('systemd-run --user', spawn('env', [...scope, 'true']), scopeTimeoutMs)
    if (!failure) return { scope, findings: [] }
    if (isTimeout)
      return { scope: [], findings: [{ check: 'cgroups', isFatal: false, problem: `control groups: ${failure}`, advice: timeoutAdvice }] }
  }
  return noScope
}
