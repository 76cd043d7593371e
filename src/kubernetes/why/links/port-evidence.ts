/**
 * Finds evidence of the ports on which a container listens. Its `ports` list is not proof, because Kubernetes does not enforce the list.
 */
import { stringsIn } from '../../../base/records.js'
import type { Container, Probe } from '../../api/types/core-v1.js'

export const probesOf = ({ readinessProbe, livenessProbe, startupProbe }: Container): Probe[] =>
  [readinessProbe, livenessProbe, startupProbe].flatMap((probe) => probe ?? [])

export const portOfProbe = ({ httpGet, tcpSocket, grpc }: Probe): string | number | undefined => (httpGet ?? tcpSocket ?? grpc)?.port

/** Weak evidence: whether the number appears anywhere in a command, an argument or an environment variable. */
export function hasNumberInSettings(container: Container, number: number): boolean {
  const pattern = new RegExp(`(?<![\\w.-])${number}(?![\\w.])`)
  const { command, args, env } = container
  const texts = stringsIn([command, args, env?.map(({ value }) => value), probesOf(container).map(({ exec }) => exec)])
  return texts.some((text) => pattern.test(text))
}

/** Strong evidence: whether there is a setting such as `HTTP_PORT=8080` or `--listen=:8080`, whose value names no remote host. */
export function isToldToListen({ command, args, env = [] }: Container, number: number): boolean {
  const pattern = new RegExp(`^[\\w.-]*(port|listen|bind|addr)[\\w.-]*=(0\\.0\\.0\\.0)?:?${number}$`, 'i')
  return [...stringsIn([command, args]), ...env.map(({ name, value }) => `${name}=${value}`)].some((text) => pattern.test(text))
}

/** Whether a probe's port is probably wrong: nothing else uses the number, and another probe requests the same path on a declared port. */
export function isProbeContradicted(container: Container, port: number, path: string): boolean {
  const probes = probesOf(container)
  if (hasNumberInSettings(container, port) || probes.filter((one) => portOfProbe(one) === port).length > 1) return false
  const declared = (container.ports ?? []).flatMap(({ name, containerPort }) => [name, containerPort])
  return probes.some(({ httpGet }) => httpGet && (httpGet.path ?? '/') === path && declared.includes(httpGet.port))
}
