/** Runs a test file in namespaces of its own, so that its links, rules and traffic cannot touch the machine's network. */
import { spawnSync } from 'node:child_process'
import t from 'tap'

const marker = 'TROUPE_TEST_OWN_NETWORK'
const packages = { ip: 'iproute2', nft: 'nftables', getent: 'libc-bin', busybox: 'busybox-static' }

/**
 * Call it first in a test file. It runs the file again as root of new user, mount, PID and network namespaces, and returns only
 * there. `setup` is ip(8) commands for the new network, whose loopback is up.
 */
export async function enterOwnNetwork({ tools = [], setup = [] } = {}) {
  if (process.env[marker]) {
    const { status, stderr } = spawnSync('ip', ['-batch', '-'], { input: ['link set lo up', ...setup, ''].join('\n') })
    if (status !== 0) throw new Error(`Cannot set up the test's network: ${stderr}`)
    return
  }
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin`, [marker]: '1' }
  const flags = ['-Urmnpf', '--mount-proc', '--kill-child']
  const missing = ['ip', ...tools].find((tool) => spawnSync('sh', ['-c', 'command -v "$0"', tool], { env }).status !== 0)
  const skip = missing
    ? `${missing} is missing: apt-get install ${packages[missing] ?? missing}`
    : spawnSync('unshare', [...flags, 'true']).status !== 0 && 'user namespaces are missing: sysctl user.max_user_namespaces=15000'
  if (skip) {
    t.pass('in its own network namespace', { skip })
    t.end()
    await new Promise((resolve) => setImmediate(resolve))
    process.exit(0)
  }
  // The shell is PID 1 and reaps orphans.
  const command = ['sh', '-c', '"$@"; exit $?', 'sh', process.execPath, ...process.argv.slice(1)]
  process.exit(spawnSync('unshare', [...flags, ...command], { env, stdio: 'inherit' }).status ?? 1)
}
