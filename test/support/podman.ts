/** A Podman with its own storage, in namespaces of its own, and a base image made from this machine's programs. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { findTool, toolPath } from '../../src/base/machine/host-tools.js'
import { until } from './cluster.js'
import { tarOf } from './image-builder.js'
import { baseLayer, withLibraries } from './image-recipes.js'
import { missingForOci } from './oci.js'

const marker = 'TROUPE_TEST_PODMAN'
/** Those of the Containerfile, and some whose BusyBox versions lack options. */
const programs = 'crun ip tc nft conntrack slirp4netns setcap unshare nsenter mount umount script flock setpriv cp'.split(' ')

/** Call it first in a test file. It runs the file again in new network, mount and PID namespaces, and returns a directory only there. */
export async function enterPodman(): Promise<string> {
  const scratch = process.env[marker]
  if (scratch) return configure(scratch)
  const missing = ['podman', 'iptables', ...programs].find((name) => !findTool(name))
  const skip = missingForOci() || (missing && `${missing} is missing: apt-get install podman iptables conntrack slirp4netns libcap2-bin`)
  if (skip) {
    t.pass('with Podman', { skip })
    t.end()
    await new Promise((resolve) => setImmediate(resolve))
    process.exit(0)
  }
  const directory = mkdtempSync(join(tmpdir(), 'troupe-podman-'))
  // The shell is PID 1 and reaps orphans.
  const command = ['sh', '-c', 'ip link set lo up; "$@"; exit $?', 'sh', process.execPath, ...process.argv.slice(1)]
  const env = { ...process.env, PATH: toolPath(), [marker]: directory }
  const { status } = spawnSync('unshare', ['-mnpf', '--mount-proc', '--kill-child', ...command], { env, stdio: 'inherit' })
  rmSync(directory, { recursive: true, force: true })
  process.exit(status ?? 1)
}

function configure(scratch: string): string {
  // Podman has some state at fixed paths.
  for (const path of ['/run', '/dev/shm', '/var/lib/cni', '/var/lib/containers']) {
    if (!existsSync(path)) mkdirSync(path)
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path])
  }
  const files = {
    // crun refuses hybrid control groups, and the default limits can be above this process's own.
    CONTAINERS_CONF: `[containers]\ndefault_ulimits = []\n[network]\nnetwork_config_dir = "${scratch}/networks"
[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "none"\n`,
    CONTAINERS_STORAGE_CONF: `[storage]\ndriver = "overlay"\ngraphroot = "${scratch}/storage"\nrunroot = "/run/storage"\n`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync((process.env[name] = join(scratch, name)), text)
  return scratch
}

export const podman = (...args: string[]): string => execFileSync('podman', args, { encoding: 'utf8' }).trim()

/** Serves Podman's and Docker's API until the test file's PID namespace ends. Returns the URL. */
export async function servePodman(socket: string): Promise<string> {
  spawn('podman', ['system', 'service', '--time=0', `unix://${socket}`], { stdio: 'ignore' }).unref()
  await until("Podman's service", () => existsSync(socket))
  return `unix://${socket}`
}

export const baseImagePath = 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

export function baseImageArchive(): Promise<Uint8Array> {
  const [node, ...libraries] = withLibraries(process.execPath)
  const entries = [
    ...baseLayer().filter((entry) => entry.name !== 'bin/sh'),
    ...withLibraries('/bin/sh', ...programs.map(findTool)),
    { ...node, name: 'usr/local/bin/node' },
    ...libraries,
    // troupe.local/shell is assembled with ldd, which is a Bash script.
    ...withLibraries('/bin/bash'),
    { name: 'usr/bin/ldd', mode: 0o755, content: readFileSync('/usr/bin/ldd') },
  ]
  return tarOf([...new Map(entries.map((entry) => [entry.name, entry])).values()])
}

export async function importBaseImage(name: string): Promise<void> {
  execFileSync('podman', ['import', '--quiet', '--change', baseImagePath, '-', name], { input: await baseImageArchive() })
}
