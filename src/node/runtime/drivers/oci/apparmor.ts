/** AppArmor profiles for containers that ask for one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findTool } from '../../../../kernel/drivers/host-tools.js'
import type { ContainerSecurity } from '../../runtime.js'
import { runTool } from '../mount-points.js'
import type { Host } from './host.js'

const loadedProfiles = '/sys/kernel/security/apparmor/profiles'
const defaultName = 'troupe-default'

/** Whatever is not listed is denied: mounts, and signalling or tracing processes under other profiles. */
const defaultProfile = `profile ${defaultName} flags=(attach_disconnected,mediate_deleted) {
  file, network, unix, capability, umount,
  signal (receive),
  signal (send) peer=${defaultName},
  ptrace (readby, tracedby),
  ptrace (read, trace) peer=${defaultName},
  deny /proc/{kcore,sysrq-trigger} rw,
  deny /proc/sys/** w,
  deny /sys/{firmware,kernel/security}/** r,
  deny /sys/** w,
}
`

/** True, or why profiles cannot be applied. */
export function appArmorSupport({ rootless }: Host): true | string {
  if (!existsSync(loadedProfiles)) return 'AppArmor is not enabled on this machine'
  if (rootless) return 'AppArmor profiles need a cluster that runs as root'
  return findTool('apparmor_parser') !== undefined || 'apparmor_parser is not installed'
}

/** The name of the container's profile; undefined for unconfined. The default profile is loaded into the kernel on first use. */
export async function appArmorProfile(host: Host, { appArmor, privileged }: ContainerSecurity): Promise<string | undefined> {
  if (!appArmor || appArmor.type === 'Unconfined' || (privileged && appArmor.type === 'RuntimeDefault')) return undefined
  const support = appArmorSupport(host)
  if (support !== true) throw new Error(support)
  const name = appArmor.type === 'Localhost' ? appArmor.localhostRef : defaultName
  if (`\n${readFileSync(loadedProfiles, 'utf8')}`.includes(`\n${name} (`)) return name
  if (name !== defaultName) throw new Error(`apparmor profile not found ${name}`)
  const file = join(host.runDirectory, defaultName)
  if (!existsSync(file)) writeFileSync(file, defaultProfile)
  await runTool('apparmor_parser', '--replace', '--skip-cache', file)
  return name
}
