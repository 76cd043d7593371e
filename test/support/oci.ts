/**
 * Runs a program in its own network and mount namespaces, as root or as an ordinary user who exists only there. The machine's accounts and
 * network stay untouched, and no registry is reachable.
 */
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { findTool, toolPath } from '../../src/kernel/drivers/host-tools.js'

export type Identity = 'root' | 'subuids' | 'single-uid'

const checkout = fileURLToPath(new URL('../../..', import.meta.url))
const uid = 61_234
const packages = { crun: 'crun', runc: 'runc', ip: 'iproute2', nft: 'nftables', newuidmap: 'uidmap', busybox: 'busybox-static' }

/** A reason for tap's `skip`. */
export function missingForOci(): string | false {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'switching users needs root on Linux: sudo npm test'
  const missing = Object.entries(packages).filter(([tool]) => !findTool(tool))
  return missing.length > 0 && `container tools are missing: apt-get install ${missing.map(([, name]) => name).join(' ')}`
}

// The checkout and Node may be in root's home directory, so they are bound where every user can read them.
const setUp = `cd "$1"; mount --rbind "$2" checkout; mount --bind "$3" node; PATH=$4; shift 4
for file in passwd subuid subgid; do mount --bind $file /etc/$file; done
ip link set lo up; cd home; exec "$@"`

/** Arguments for `unshare` that run the Node program. Call remove() afterwards. */
export function isolated(identity: Identity, program: URL, env: Record<string, string> = {}) {
  const scratch = mkdtempSync(join(tmpdir(), 'troupe-oci-'))
  const home = join(scratch, 'home')
  chmodSync(scratch, 0o755)
  for (const name of ['home', 'checkout']) mkdirSync(join(scratch, name))
  const range = identity === 'subuids' ? 'ordinary:900000:65536\n' : ''
  const passwd = `${readFileSync('/etc/passwd', 'utf8')}ordinary:x:${uid}:${uid}::${home}:/bin/sh\n`
  for (const [name, text] of Object.entries({ node: '', passwd, subuid: range, subgid: range })) writeFileSync(join(scratch, name), text)
  if (identity !== 'root') chownSync(home, uid, uid)
  const user = identity === 'root' ? [] : ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups']
  const variables = { PATH: '/usr/local/bin:/usr/bin:/bin', HOME: home, TMPDIR: home, TROUPE_REGISTRY_MIRRORS: '*=off', TAP_TIMEOUT: '0', ...env }
  const environment = ['env', '-i', ...Object.entries(variables).map((pair) => pair.join('='))]
  const node = [join(scratch, 'node'), join(scratch, 'checkout', relative(checkout, fileURLToPath(program)))]
  return {
    args: ['-mn', 'sh', '-ec', setUp, 'sh', scratch, checkout, process.execPath, toolPath(), ...user, ...environment, ...node],
    remove: () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }),
  }
}

/** Polls until `check` gives a truthy value. An error counts as "not yet". */
export async function eventually<T>(what: string, check: () => T | Promise<T>, timeoutMs = 90_000): Promise<NonNullable<T>> {
  const deadline = Date.now() + timeoutMs
  let last: unknown
  for (let delayMs = 10; Date.now() < deadline; delayMs = Math.min(delayMs * 1.3, 300)) {
    try {
      const value = await check()
      if (value) return value
    } catch (error) {
      last = error
    }
    await sleep(delayMs)
  }
  throw new Error(`Timed out waiting until ${what}${last ? `: ${last}` : ''}`)
}
