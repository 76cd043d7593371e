/** The differences between engines that the build and the container depend on. */
import { CodedError } from '../../base/errors.js'
import { asObject, asString, asStrings, parseJson } from '../../kubernetes/images/json.js'
import { declaredPlatform } from '../../kubernetes/images/platforms.js'
import { type Engine, runEngine, volumesOf } from '../local-clusters/container-engine.js'

export interface EngineInfo {
  readonly engine: Engine
  /** Also true for the `docker` command of the podman-docker package. */
  readonly isPodman: boolean
  /** Podman's command is the client of a service, as on macOS and Windows. */
  readonly isRemotePodman: boolean
  /** Of the engine's machine, such as `linux/arm64`. */
  readonly platform: string
  /** Docker's `userns-remap` setting. */
  readonly remapsUsers: boolean
  /** What `--network host` and `host-gateway` lead to. Rootless Docker runs in RootlessKit's network namespace. */
  readonly hostNetwork: 'host' | 'virtual-machine' | 'rootlesskit'
}

/** Throws 'RuntimeUnavailable' or 'Aborted'. */
export async function inspectEngine(engine: Engine, signal: AbortSignal | undefined): Promise<EngineInfo> {
  // `docker info` can succeed without a daemon.
  await volumesOf(engine, signal)
  const output = await runEngine(engine, ['info', '--format', '{{json .}}'], { signal })
  return parseEngineInfo(engine, parseJson(Buffer.from(output)), process.platform)
}

export function parseEngineInfo(engine: Engine, document: unknown, hostSystem: string): EngineInfo {
  const info = asObject(document)
  const podman = asObject(info['host'])
  const platform = declaredPlatform({ os: podman['os'] ?? info['OSType'], architecture: podman['arch'] ?? info['Architecture'] })?.name
  if (platform === undefined) throw new CodedError('RuntimeUnavailable', `"${engine} info" does not report the engine's architecture`)
  if (!platform.startsWith('linux/'))
    throw new CodedError('RuntimeUnavailable', `${engine} runs ${platform} containers. Switch it to Linux containers`)
  const has = (feature: string): boolean => asStrings(info['SecurityOptions']).includes(`name=${feature}`)
  const isVirtual = hostSystem !== 'linux' || asString(info['OperatingSystem']).includes('Docker Desktop')
  return {
    engine,
    isPodman: 'host' in info,
    isRemotePodman: podman['serviceIsRemote'] === true,
    platform,
    remapsUsers: has('userns'),
    hostNetwork: isVirtual ? 'virtual-machine' : has('rootless') ? 'rootlesskit' : 'host',
  }
}
