/** The Linux capabilities of a container. */
import { CodedError } from '../../../../../base/errors.js'
import type { ContainerSecurity } from '../../runtime.js'
import { defaultCapabilities } from '../processes.js'

/** In the order of their bits (linux/capability.h). */
const known = `CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST
  NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME
  SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF
  CHECKPOINT_RESTORE`.split(/\s+/)

const normalize = (names: readonly string[]): string[] => names.map((name) => name.toUpperCase().replace(/^CAP_/, ''))

/** Applies add ALL, drop ALL, single adds and single drops in that order, as containerd does. `bounding` is what the server can grant. */
export function capabilitiesOf(security: ContainerSecurity, bounding: bigint): string[] {
  const available = known.filter((_, bit) => (bounding >> BigInt(bit)) & 1n)
  if (security.privileged) return available.map((name) => `CAP_${name}`)
  const add = normalize(security.addCapabilities)
  const drop = normalize(security.dropCapabilities)
  const refused = add.find((name) => name !== 'ALL' && !available.includes(name))
  if (refused !== undefined) {
    const cause = known.includes(refused) ? 'the cluster itself runs without it' : 'Linux has no such capability'
    throw new CodedError('CreateContainer', `cannot add capability "${refused}": ${cause}`)
  }
  const base = drop.includes('ALL') ? [] : add.includes('ALL') ? available : normalize(defaultCapabilities)
  return available.filter((name) => (base.includes(name) || add.includes(name)) && !drop.includes(name)).map((name) => `CAP_${name}`)
}
