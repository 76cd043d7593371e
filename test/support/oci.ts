/**
 * Runs a program in its own network and mount namespaces, as root or as an ordinary user who exists only there. The machine's accounts and
 * network stay untouched, and no registry is reachable.
 */
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findTool, toolPath } from '../../src/base/machine/host-tools.js'
import { kubectlPath } from './kubectl.js'

export type Identity = 'root' | 'subuids' | 'single-uid'

const checkout = fileURLToPath(new URL('../../..', import.meta.url))
// Some builds of Node load libraries from ../lib.
const nodePrefix = dirname(dirname(process.execPath))
/** An item of `nodeMounts` with which a pod can run this Node after a chroot into the hostPath `/`. */
export const nodeProgramMount = `${nodePrefix}:${nodePrefix}:ro`
const uid = 61_234
const packages = { crun: 'crun', runc: 'runc', ip: 'iproute2', nft: 'nftables', newuidmap: 'uidmap', busybox: 'busybox-static' }

/** A reason for tap's `skip`. */
export function missingForOci(): string | false {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'switching users needs root on Linux: sudo npm test'
  const missing = Object.entries(packages).filter(([tool]) => !findTool(tool))
  return missing.length > 0 && `container tools are missing: apt-get install ${missing.map(([, name]) => name).join(' ')}`
}

// The checkout, Node and kubectl may be in root's home directory, so they are bound where every user can read them.
const setUp = `cd "$1"; mount --rbind "$2" checkout; mount --rbind "$3" node; mount --bind "$4" kubectl; PATH=$5; shift 5
for file in passwd subuid subgid; do mount --bind $file /etc/$file; done
ip link set lo up; cd home; exec "$@"`

/** Arguments for `unshare` that run the Node program. Call remove() afterwards. */
export function isolated(identity: Identity, program: URL, env: Record<string, string> = {}) {
  const scratch = mkdtempSync(join(tmpdir(), 'troupe-oci-'))
  const home = join(scratch, 'home')
  chmodSync(scratch, 0o755)
  for (const name of ['home', 'checkout', 'node']) mkdirSync(join(scratch, name))
  const range = identity === 'subuids' ? 'ordinary:900000:131072\n' : ''
  const passwd = `${readFileSync('/etc/passwd', 'utf8')}ordinary:x:${uid}:${uid}::${home}:/bin/sh\n`
  for (const [name, text] of Object.entries({ kubectl: '', passwd, subuid: range, subgid: range })) writeFileSync(join(scratch, name), text)
  if (identity !== 'root') chownSync(home, uid, uid)
  const user = identity === 'root' ? [] : ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups']
  const variables = {
    PATH: '/usr/local/bin:/usr/bin:/bin',
    KUBECTL: join(scratch, 'kubectl'),
    HOME: home,
    TMPDIR: home,
    TROUPE_REGISTRY_MIRRORS: '*=off',
    TAP_TIMEOUT: '0',
    ...env,
  }
  const environment = ['env', '-i', ...Object.entries(variables).map((pair) => pair.join('='))]
  const node = [
    join(scratch, 'node', relative(nodePrefix, process.execPath)),
    join(scratch, 'checkout', relative(checkout, fileURLToPath(program))),
  ]
  return {
    args: [
      '-mn',
      'sh',
      '-ec',
      setUp,
      'sh',
      scratch,
      checkout,
      nodePrefix,
      kubectlPath() ?? '/bin/false',
      toolPath(),
      ...user,
      ...environment,
      ...node,
    ],
    remove: () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }),
  }
}
