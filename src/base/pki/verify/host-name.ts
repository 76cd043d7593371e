/** Matches a host with a certificate's alternative names. The common name never counts. */
import { sameBytes } from '../../bytes.js'
import type { Certificate } from '../parse/certificate.js'
import { isIp } from '../parse/name-syntax.js'
import { ipBytes } from '../x509.js'

const isHostName = (name: string): boolean => name.split('.').every((label) => /^\w[\w-]*$/.test(label))
const ipv4Prefix = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255)

export const isMappedIpv4 = (ip: Uint8Array): boolean => sameBytes(ip.subarray(0, 12), ipv4Prefix)

export function ipText(bytes: Uint8Array): string {
  const ip = isMappedIpv4(bytes) ? bytes.subarray(12) : bytes
  if (ip.length !== 16) return ip.join('.')
  const groups = Array.from({ length: 8 }, (_, i) => ((ip[2 * i] ?? 0) * 256 + (ip[2 * i + 1] ?? 0)).toString(16))
  return new URL(`https://[${groups.join(':')}]`).hostname.slice(1, -1)
}

/** A wildcard stands for exactly the whole first label. */
function matches(pattern: string, host: string): boolean {
  const allowed = pattern.toLowerCase()
  const wanted = host.toLowerCase()
  const name = wanted.replace(/\.$/, '')
  if (name === '') return false
  return allowed === wanted || (isHostName(name) && (allowed === name || allowed === name.replace(/^[^.]+\./, '*.')))
}

/** Why the certificate is not for this host, if it is not. */
export function hostNameProblem(certificate: Certificate, host: string): string | undefined {
  const names = isIp(host) ? certificate.ipAddresses.map(ipText) : certificate.dnsNames
  if (isIp(host) ? names.includes(ipText(ipBytes(host))) : names.some((name) => matches(name, host))) return undefined
  if (!certificate.alternativeNames && matches(certificate.commonName, host))
    return 'certificate relies on legacy Common Name field, use SANs instead'
  if (names.length > 0) return `certificate is valid for ${names.join(', ')}, not ${host}`
  return isIp(host)
    ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
    : `certificate is not valid for any names, but wanted to match ${host}`
}
