/**
 * Translates Node's connection errors to the texts of Go's net/http. Kubernetes clients and conformance tests look for those texts in
 * errors about webhooks and extension servers.
 */
import { messageOf } from '../../../base/errors.js'

interface NodeError {
  readonly code?: string
  readonly address?: string
  readonly port?: number
  readonly hostname?: string
  readonly errors?: readonly unknown[]
}

const refusals: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ETIMEDOUT: 'connection timed out',
}

/** Falls back to Node's message if there is no Go equivalent. */
export function goReason(error: unknown): string {
  const { code = '', address, port, hostname, errors } = error as NodeError
  // A host with several addresses fails with an AggregateError.
  if (errors?.[0]) return goReason(errors[0])
  if (code in refusals) return `dial tcp ${address?.includes(':') ? `[${address}]` : address}:${port}: connect: ${refusals[code]}`
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return `dial tcp: lookup ${hostname}: no such host`
  if (code === 'ECONNRESET') return 'EOF'
  return messageOf(error)
}
