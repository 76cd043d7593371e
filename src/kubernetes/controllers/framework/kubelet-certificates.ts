/** Validates kubelet certificate requests, for the approving and signing controllers (pkg/apis/certificates/helpers.go). */
import type { CertificateRequest } from '../../../base/pki/parse/certificate-request.js'

const nodesGroup = 'system:nodes'
const nodeUserPrefix = 'system:node:'

/** Validates a request for a kubelet client certificate. Returns an error message, or undefined if it is valid. */
export function validateKubeletClientCsr(request: CertificateRequest, usages: readonly string[]): string | undefined {
  const { organizations, commonName } = request
  if (!isNodesGroup(organizations)) return 'subject organization is not system:nodes'
  if (request.dnsNames.length > 0) return 'DNS subjectAltNames are not allowed'
  if (request.emailAddresses.length > 0) return 'Email subjectAltNames are not allowed'
  if (request.ipAddresses.length > 0) return 'IP subjectAltNames are not allowed'
  if (request.uris.length > 0) return 'URI subjectAltNames are not allowed'
  if (!commonName.startsWith(nodeUserPrefix)) return 'subject common name does not begin with system:node:'
  return validateUsages(usages, 'client auth')
}

/** Validates a request for a kubelet serving certificate. Returns an error message, or undefined if it is valid. */
export function validateKubeletServingCsr(request: CertificateRequest, usages: readonly string[]): string | undefined {
  const { organizations, commonName } = request
  if (!isNodesGroup(organizations)) return 'subject organization is not system:nodes'
  if (request.dnsNames.length === 0 && request.ipAddresses.length === 0) return 'DNS or IP subjectAltName is required'
  if (request.emailAddresses.length > 0) return 'Email subjectAltNames are not allowed'
  if (request.uris.length > 0) return 'URI subjectAltNames are not allowed'
  const problem = validateUsages(usages, 'server auth')
  if (problem) return problem
  return commonName.startsWith(nodeUserPrefix) ? undefined : 'subject common name does not begin with system:node:'
}

const isNodesGroup = (organizations: readonly string[]): boolean => organizations.length === 1 && organizations[0] === nodesGroup

/** "key encipherment" is optional, because not every key type supports it. */
function validateUsages(usages: readonly string[], purpose: string): string | undefined {
  const given = new Set(usages)
  given.delete('key encipherment')
  const fits = given.size === 2 && given.has('digital signature') && given.has(purpose)
  const wanted = [purpose, 'digital signature', 'key encipherment'].sort()
  return fits ? undefined : `usages did not match [${wanted.join(' ')}]`
}
