/**
 * Translates Node's connection errors to the texts of Go's net/http. Kubernetes clients and conformance tests look for those texts in
 * errors about webhooks and extension servers.
 */
import { messageOf } from '../../base/errors.js'

interface NodeError {
  readonly code?: string
  readonly address?: string
  readonly port?: number
  readonly hostname?: string
  readonly errors?: readonly unknown[]
  readonly cert?: { readonly subjectaltname?: string }
  readonly host?: string
}

const unknownAuthority: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'CERT_SIGNATURE_FAILURE',
])

const refusals: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ETIMEDOUT: 'connection timed out',
}

/** Falls back to Node's message if there is no Go equivalent. */
export function goReason(error: unknown): string {
  const { code = '', address, port, hostname, errors, cert, host } = error as NodeError
  // A host with several addresses fails with an AggregateError.
  if (errors?.[0]) return goReason(errors[0])
  if (code in refusals) return `dial tcp ${address?.includes(':') ? `[${address}]` : address}:${port}: connect: ${refusals[code]}`
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return `dial tcp: lookup ${hostname}: no such host`
  if (code === 'ECONNRESET') return 'EOF'
  if (unknownAuthority.has(code)) return 'tls: failed to verify certificate: x509: certificate signed by unknown authority'
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return 'tls: failed to verify certificate: x509: certificate has expired or is not yet valid'
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `tls: failed to verify certificate: x509: ${validFor(cert?.subjectaltname, host)}`
  return messageOf(error)
}

function validFor(names: string | undefined, wanted: string | undefined): string {
  const list = (names ?? '')
    .split(', ')
    .filter((one) => one !== '')
    .map((one) => one.slice(one.indexOf(':') + 1))
  return list.length > 0
    ? `certificate is valid for ${list.join(', ')}, not ${wanted}`
    : `certificate is not valid for any names, but wanted to match ${wanted}`
}
