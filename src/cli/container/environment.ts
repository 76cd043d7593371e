/** The host's proxy, CA and registry settings, as the container and the image build need them. */
import { listOf } from '../../kubernetes/images/drivers/settings.js'
import { isLoopback } from '../../kubernetes/images/local-names.js'
import type { Environment } from '../../kubernetes/images/types.js'
import type { EngineInfo } from './engine-info.js'

const bothCases = (...names: string[]): string[] => names.flatMap((name) => [name, name.toLowerCase()])
const proxyVariables = bothCases('HTTP_PROXY', 'HTTPS_PROXY')
const buildVariables = [...proxyVariables, ...bothCases('NO_PROXY')]
const addressVariables = [...proxyVariables, 'TROUPE_REGISTRY_MIRRORS', 'TROUPE_INSECURE_REGISTRIES']

const pick = (env: Environment, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.flatMap((name) => (env[name] ? [[name, env[name]]] : [])))

/** The variables that mean the same in the container. */
export const passedVariables = (env: Environment): Record<string, string> =>
  pick(env, [...buildVariables, ...addressVariables, 'TROUPE_IMAGE_MAX_BYTES', 'TROUPE_IMAGE_PLATFORM', 'TROUPE_OCI_ENGINE'])

/** The URL, if `address` is on the loopback. It may lack a scheme. */
function onLoopback(address: string): URL | undefined {
  const text = address.includes('://') ? address : `http://${address}`
  return URL.canParse(text) && isLoopback(new URL(text)) ? new URL(text) : undefined
}

/** The loopback ports of the proxies, mirrors and registries in the variables, and in `more`, a list of further addresses. */
export function loopbackPorts(env: Environment, more: readonly string[] = []): number[] {
  const addresses = Object.values(pick(env, addressVariables)).flatMap((value) => listOf(value).map((item) => item.replace(/^[^=/]+=/, '')))
  const ports = [...addresses, ...more]
    .flatMap((address) => onLoopback(address) ?? [])
    .map((url) => Number(url.port || (url.protocol === 'https:' ? 443 : 80)))
  return [...new Set(ports)]
}

interface BuildProxy {
  readonly args: string[]
  readonly env: Record<string, string>
  /** To print if the build fails. */
  readonly advice?: string
}

/** With slirp4netns, RootlessKit's usual network driver. */
const rootlessKitGateway = '10.0.2.2'
const rootlessAdvice =
  'Rootless Docker reaches a proxy on localhost only if its daemon runs with slirp4netns and DOCKERD_ROOTLESS_ROOTLESSKIT_DISABLE_HOST_LOOPBACK=false. ' +
  'Set that, or name the proxy by another address of this machine'

/** Arguments and variables for a build. The values stay off the command line, because they can contain passwords. */
export function buildProxy({ isPodman, hostNetwork }: EngineInfo, host: Environment): BuildProxy {
  const env = pick(host, buildVariables)
  const args = Object.keys(env).flatMap((name) => ['--build-arg', name])
  const local = proxyVariables.flatMap((name) => {
    const url = onLoopback(env[name] ?? '')
    return url ? [{ name, url }] : []
  })
  if (local.length === 0) return { args, env }
  if (hostNetwork === 'host') return { args: [...args, '--network', 'host'], env }
  // The build runs in another network, which has its own name for the host's loopback.
  const isRootless = hostNetwork === 'rootlesskit'
  const hostname = isRootless ? rootlessKitGateway : isPodman ? 'host.containers.internal' : 'host.docker.internal'
  for (const { name, url } of local) env[name] = Object.assign(url, { hostname }).href
  return { args, env, ...(isRootless && { advice: rootlessAdvice }) }
}
