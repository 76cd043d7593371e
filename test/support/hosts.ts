/**
 * Machines for multi-host tests. A host is a set of network, mount, PID, UTS, IPC and cgroup namespaces with its own /etc, /run, /var/lib
 * and /var/log. Hosts and the test share a bridge that has no route to the real machine. Everything ends with the test's process.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findTool, toolPath } from '../../src/base/machine/host-tools.js'
import { createHostCgroup } from './host-cgroups.js'
import { type Exited, processes } from './troupe.js'

/** The test's own address on the bridge, and the hosts' default gateway. */
export const bridgeAddress = '192.0.2.1'

/** The environment variable that holds the hosts' scratch directory. */
export const marker = 'TROUPE_TEST_HOSTS'
const troupeMain = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
const ip = (...commands: string[]) => void execFileSync('ip', ['-batch', '-'], { input: `${commands.join('\n')}\n` })
export const childOf = (pid?: number) => processes().find(({ parent }) => parent === pid)?.pid

/** A reason for tap's `skip`. */
export function missingForHosts(): string | false {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'test hosts need root on Linux: sudo npm test'
  return !(findTool('ip') && findTool('nft')) && 'ip or nft is missing: apt-get install iproute2 nftables'
}

/**
 * Call it first in a test file. It runs the file again in the bridge's namespaces, and returns only there. `missing` is a further
 * reason to skip the file.
 */
export async function enterHostNetwork(missing: string | false = false): Promise<void> {
  if (process.env[marker]) {
    execFileSync('mount', ['-t', 'tmpfs', 'none', process.env[marker]])
    // Without a fixed MAC address, a bridge takes a new one whenever a host comes or goes.
    ip('link set lo up', 'link add lan address 02:00:00:00:00:01 up type bridge', `address add ${bridgeAddress}/24 dev lan`)
    return
  }
  const skip = missingForHosts() || missing
  if (skip) {
    const { default: t } = await import('tap')
    t.pass('on test hosts', { skip })
    t.end()
    await new Promise((resolve) => setImmediate(resolve))
    process.exit(0)
  }
  // The launcher outlives a killed test to clean up. Blocking here keeps this process's own tap timeout from firing.
  const launcher = [process.execPath, fileURLToPath(new URL('./host-launcher.js', import.meta.url)), ...process.argv.slice(1)]
  process.exit(spawnSync('setsid', ['setpriv', '--pdeathsig=TERM', ...launcher], { stdio: 'inherit' }).status ?? 1)
}

/** Upstream's kubelet writes these machine-wide settings, so hosts get plain files in their place. */
const globalSysctls =
  'vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes'

const bootScript = (mountCgroups: string) => `umount -l /sys; mount -t sysfs none /sys
${mountCgroups}
mount -t tmpfs -o mode=755 none /run
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=etc-work none /etc
mount --bind var/lib /var/lib; mount --bind var/log /var/log
for name in ${globalSysctls}; do
  [ -e /proc/sys/$name ] || continue
  cat /proc/sys/$name >sysctl/\${name##*/}; mount --bind sysctl/\${name##*/} /proc/sys/$name
done
mount --make-rshared /
echo "$1" >/proc/sys/kernel/hostname
rm -f /etc/hosts /etc/resolv.conf
printf '127.0.0.1 localhost\\n%s %s\\n' "$2" "$1" >/etc/hosts; echo 'nameserver ${bridgeAddress}' >/etc/resolv.conf
echo booted; sleep infinity & wait`

export interface CommandOptions {
  env?: Record<string, string>
  input?: string | Buffer
}

let hostCount = 0

export class Host {
  readonly #number = 10 + ++hostCount
  readonly #link = `host${this.#number}`
  readonly address = `192.0.2.${this.#number}`
  readonly name: string
  /** HOME and working directory of commands. It is in memory, has the same path for the test, and survives kill(). */
  readonly dir: string
  #boots = 0
  #running?: { pid: number; joinCgroup: string; stop(): Promise<unknown> }

  constructor(name: string) {
    if (!process.env[marker]) throw new Error('Call enterHostNetwork() before starting a host')
    this.name = name
    this.dir = join(process.env[marker], name)
    for (const each of ['etc', 'etc-work', 'sysctl', 'var/lib', 'var/log']) mkdirSync(join(this.dir, each), { recursive: true })
  }

  /** Powers the host on. After kill() it has its files and address again, an empty /run, and no processes. */
  async boot(): Promise<void> {
    const cgroup = createHostCgroup(`${basename(process.env[marker])}-${this.#number}-${this.#boots++}`)
    const init = ['unshare', '-C', 'sh', '-ec', bootScript(cgroup.mount), 'sh', this.name, this.address]
    const args = ['-mnpui', '--mount-proc', '--kill-child', 'sh', '-ec', `${cgroup.own}\nexec "$@"`, 'sh', ...init]
    const child = spawn('unshare', args, { cwd: this.dir, stdio: ['ignore', 'pipe', 'pipe'] })
    const { exited } = collect(child)
    const failure = await Promise.race([once(child.stdout, 'data').then(() => undefined), exited])
    if (failure) throw new Error(`Host ${this.name} did not boot: ${failure.stderr}`)
    for (const handle of [child, child.stdout, child.stderr]) handle.unref()
    const pid = childOf(child.pid)
    const stop = () => {
      for (const handle of [child, child.stdout, child.stderr]) handle.ref()
      process.kill(pid, 'SIGKILL')
      return exited
    }
    this.#running = { pid, joinCgroup: cgroup.join, stop }
    ip(`link add ${this.#link} up master lan type veth peer name eth0 address 02:00:00:00:00:${this.#number} netns ${pid}`)
    const input = `link set lo up\nlink set eth0 up\naddress add ${this.address}/24 dev eth0\nroute add default via ${bridgeAddress}\n`
    await this.ok(['ip', '-batch', '-'], { input })
  }

  /** The path at which the test finds a file or unix socket of the running host. */
  path(onHost: string): string {
    return `/proc/${this.#running.pid}/root${onHost}`
  }

  /** Starts a program. A string is a shell command. Use the result's kill(), because `child` is only nsenter. */
  spawn(command: string | readonly string[], { env, input }: CommandOptions = {}) {
    if (!this.#running) throw new Error(`Host ${this.name} is down`)
    const words = typeof command === 'string' ? ['sh', '-ec', command] : command
    const enter = ['nsenter', '-t', String(this.#running.pid), '-m', '-n', '-p', '-u', '-i', '-C', '-w', ...words]
    const child = spawn('sh', ['-ec', `${this.#running.joinCgroup}\nexec "$@"`, 'sh', ...enter], {
      env: { PATH: toolPath(), HOME: this.dir, TMPDIR: this.dir, TROUPE_REGISTRY_MIRRORS: '*=off', ...env },
    })
    child.stdin.on('error', () => {}).end(input)
    /** The program's pid as the test sees it. */
    const pid = () => childOf(child.pid)
    const kill = (signal: NodeJS.Signals = 'SIGTERM') => {
      // nsenter stops when its child does, and passes on only SIGCONT.
      const program = signal === 'SIGCONT' ? undefined : pid()
      if (program) process.kill(program, signal)
      else child.kill(signal)
    }
    return { child, pid, kill, ...collect(child) }
  }

  run(command: string | readonly string[], options?: CommandOptions): Promise<Exited> {
    return this.spawn(command, options).exited
  }

  /** The output of a command that must succeed. */
  async ok(command: string | readonly string[], options?: CommandOptions): Promise<string> {
    const { code, stdout, stderr } = await this.run(command, options)
    if (code !== 0) throw new Error(`${[command].flat().join(' ')} on ${this.name} exited with ${code}: ${stdout}${stderr}`)
    return stdout
  }

  /** Starts the `troupe` command. */
  troupe(args: readonly string[], options?: CommandOptions) {
    return this.spawn([process.execPath, troupeMain, ...args], options)
  }

  /** Silently drops traffic to and from the other hosts. The test still reaches the host, unless `fromTest` is set. */
  partition({ fromTest = false } = {}): void {
    if (fromTest) ip(`link set ${this.#link} nomaster`)
    else ip(`link set ${this.#link} master lan`)
    const drop = `iifname ${this.#link} drop; oifname ${this.#link} drop;`
    execFileSync('nft', [`table bridge ${this.#link} { chain cut { type filter hook forward priority 0; ${drop} }; }`])
  }

  heal(): void {
    ip(`link set ${this.#link} master lan`)
    spawnSync('nft', [`delete table bridge ${this.#link}`])
  }

  /** Cuts the power: every process dies, and peers get no FIN or RST. */
  async kill(): Promise<void> {
    const running = this.#running
    if (!running) return
    this.#running = undefined
    ip(`link delete ${this.#link}`)
    await running.stop()
  }
}

function collect(child) {
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', (chunk) => (output[name] += chunk))
  const exited: Promise<Exited> = once(child, 'close').then(([code]) => ({ code: code ?? undefined, ...output }))
  return { stdout: () => output.stdout, stderr: () => output.stderr, exited }
}

/** Programs on the host keep the test's process alive, so call kill() in a teardown. */
export async function startHost(name: string): Promise<Host> {
  const host = new Host(name)
  await host.boot()
  return host
}
