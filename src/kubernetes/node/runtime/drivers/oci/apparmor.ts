/** AppArmor profiles for containers that ask for one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findTool } from '../../../../../base/machine/host-tools.js'
import type { ContainerSecurity } from '../../runtime.js'
import { runTool } from '../mount-points.js'
import { attempt } from '../processes.js'
import type { Host } from './host.js'
import type { EngineName } from './probe.js'
import type { OciProcess } from './spec.js'

const loadedProfiles = '/sys/kernel/security/apparmor/profiles'
const defaultName = 'troupe-default'
/** With no_new_privs, the profile can be stacked with the engine's. */
const ownLabels = [defaultName, `*//&${defaultName}`, `${defaultName}//&*`]

/** Whatever is not listed is denied: mounts, and signalling or tracing processes under other profiles. */
const defaultProfile = `profile ${defaultName} flags=(attach_disconnected,mediate_deleted) {
  file, network, unix, capability, umount,
  signal (receive),
  ptrace (readby, tracedby),
  ${ownLabels.map((label) => `signal (send) peer="${label}", ptrace (read, trace) peer="${label}",`).join('\n  ')}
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
  if (name === defaultName) await loadDefault(host)
  else if (!isListed(`${name} (`)) throw new Error(`apparmor profile not found ${name}`)
  return name
}

const isListed = (lineStart: string): boolean => `\n${readFileSync(loadedProfiles, 'utf8')}`.includes(`\n${lineStart}`)

/** Until this server has loaded the default profile, the kernel may have that of another version. */
let isDefaultCurrent = false

async function loadDefault({ runDirectory }: Host): Promise<void> {
  if (isDefaultCurrent && isListed(`${defaultName} (`)) return
  const file = join(runDirectory, defaultName)
  if (!existsSync(file)) writeFileSync(file, defaultProfile)
  await runTool('apparmor_parser', '--replace', '--skip-cache', file)
  isDefaultCurrent = true
}

/**
 * Shell commands that give a container exactly its profile. AppArmor 4 labels crun with a profile that restricts nothing. With
 * no_new_privs, crun stacks the container's profile on that one, and rules for `peer=PROFILE` stop matching the container's own
 * processes. So crun starts without the label. A profile that does restrict crun, or this server, stays in force.
 */
export function beforeProfileChange(engine: EngineName, { apparmorProfile, noNewPrivileges }: OciProcess): string[] {
  if (engine !== 'crun' || !apparmorProfile || !noNewPrivileges || !isListed('crun (unconfined)')) return []
  const own = attempt(() => readFileSync('/proc/self/attr/apparmor/current', 'utf8').trim())
  return own === 'unconfined' ? ['printf "exec unconfined" > /proc/self/attr/apparmor/exec'] : []
}
