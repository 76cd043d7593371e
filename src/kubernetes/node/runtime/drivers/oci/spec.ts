/** From a container's CRI-style configuration and its image to config.json of the OCI runtime specification. */
import { resolve } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import type { Image } from '../../../../images/types.js'
import type { ContainerConfig, ContainerUser } from '../../runtime.js'
import { maskedPathsOf } from '../masked-paths.js'
import { capabilitiesOf } from './capabilities.js'
import type { Host } from './host.js'
import { idMappings, type PodIds } from './id-ranges.js'
import type { OciMount } from './mounts.js'
import { seccompProfile } from './seccomp.js'

export const ociVersion = '1.0.2'

export interface OciProcess {
  readonly terminal: boolean
  readonly args: readonly string[]
  readonly env: readonly string[]
  readonly cwd: string
  readonly user: { readonly uid: number; readonly gid: number; readonly additionalGids: readonly number[] }
  readonly capabilities: Readonly<Record<'bounding' | 'effective' | 'permitted', readonly string[]>>
  readonly noNewPrivileges: boolean
  readonly apparmorProfile?: string | undefined
  readonly oomScoreAdj: number
}

/** Without a path, the engine creates the namespace. */
export interface OciNamespace {
  readonly type: 'mount' | 'pid' | 'network' | 'ipc' | 'uts' | 'cgroup' | 'user'
  readonly path?: string
}

interface Identity {
  readonly user: ContainerUser
  readonly home: string
  readonly hostname: string
}

export function processOf(host: Host, config: ContainerConfig, image: Image['config'], { user, home, hostname }: Identity): OciProcess {
  // ENTRYPOINT [""] is how a Dockerfile clears the entrypoint of its base image.
  const entrypoint = image.entrypoint.length === 1 ? image.entrypoint.filter(Boolean) : image.entrypoint
  const args = config.command.length
    ? [...config.command, ...config.args]
    : [...entrypoint, ...(config.args.length ? config.args : image.cmd)]
  if (!args.length) throw new CodedError('CreateContainer', 'no command specified')
  const invalid = config.env.find(({ value }) => value.includes('\0'))
  if (invalid) throw new CodedError('CreateContainer', `environment variable "${invalid.name}" contains a NUL byte`)
  const defaults = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', `HOSTNAME=${hostname}`, `HOME=${home}`]
  const capabilities = capabilitiesOf(config.security, host.capabilities)
  return {
    terminal: false,
    args,
    env: lastWins([...defaults, ...image.env, ...config.env.map(({ name, value }) => `${name}=${value}`)]),
    cwd: resolve('/', config.workingDir || image.workingDir),
    // With a single gid the kernel forbids setgroups(2).
    user: { uid: user.uid, gid: user.gid, additionalGids: host.gidCount > 1 ? user.supplementalGroups : [] },
    capabilities: { bounding: capabilities, effective: capabilities, permitted: capabilities },
    noNewPrivileges: config.security.noNewPrivileges,
    // No container is safer from the OOM killer than the server, whose death would take them all.
    oomScoreAdj: Math.max(config.oomScoreAdj ?? 0, host.oomScoreAdj),
  }
}

export function withTerminal(process: OciProcess, terminal: boolean): OciProcess {
  return terminal ? { ...process, terminal, env: lastWins(['TERM=xterm', ...process.env]) } : process
}

function lastWins(variables: readonly string[]): string[] {
  return [...new Map(variables.map((variable) => [variable.split('=', 1)[0], variable])).values()]
}

export function containerSpec(
  config: ContainerConfig,
  process: OciProcess,
  namespaces: readonly OciNamespace[],
  mounts: readonly OciMount[],
  ids: PodIds | undefined,
): object {
  const { security } = config
  const propagations = config.mounts.map(({ propagation }) => propagation)
  return {
    ociVersion,
    root: { path: 'rootfs', readonly: security.readOnlyRootFilesystem },
    process: withTerminal(process, config.tty),
    mounts,
    ...(config.annotations ? { annotations: config.annotations } : {}),
    linux: {
      namespaces,
      ...idMappings(ids),
      rootfsPropagation: propagations.includes('Bidirectional') ? 'rshared' : 'rslave',
      seccomp: seccompProfile(security, process.capabilities.bounding),
      ...maskedPathsOf(security),
    },
  }
}
