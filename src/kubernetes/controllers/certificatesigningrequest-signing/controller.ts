/**
 * Signs approved CertificateSigningRequests for the four built-in signers with the cluster's CA (pkg/controller/certificates/signer).
 * Without a CA key it does nothing, which leaves the requests to an external signer.
 */

import { type CertificateRequest, certificateRequestOf } from '../../../base/pki/parse/certificate-request.js'
import { conditionIs } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import { certificateSigningRequests } from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { validateKubeletClientCsr, validateKubeletServingCsr } from '../framework/kubelet-certificates.js'
import type { SigningPair, SigningSettings } from '../framework/settings.js'
import { type Authority, authorityOf, issue } from './certificate.js'
import { certificateSigningDefinition } from './definition.js'

/** The minimum duration of a certificate: twice the five minutes by which it is backdated. */
const durationMinMs = 600_000
const durationDefaultMs = 365 * 24 * 3_600_000

/** The validator of each signer. It returns an error message, or undefined if the request is valid. */
const signers: Readonly<Record<string, (request: CertificateRequest, usages: readonly string[]) => string | undefined>> = {
  'kubernetes.io/kube-apiserver-client': (_request, usages) => validateClientUsages(usages),
  'kubernetes.io/kube-apiserver-client-kubelet': validateKubeletClientCsr,
  'kubernetes.io/kubelet-serving': validateKubeletServingCsr,
  'kubernetes.io/legacy-unknown': () => undefined,
}

export const certificateSigningController: Controller = {
  name: certificateSigningDefinition.name,
  start(kit) {
    const { signing } = kit.settings
    if (!signing) return async () => undefined
    const requests = kit.watch(certificateSigningRequests)
    requests.addHandler(enqueueSelf(kit.queue))
    const authorities = new Map<string, Authority>()
    return async (key, kit) => {
      const found = requests.cache.get(key)
      const pair = found && needsSigning(found) ? signingPairFor(signing, found.spec.signerName) : undefined
      if (!found || !pair) return undefined
      const crypto = await kit.crypto()
      const authority = authorities.get(pair.certificate) ?? authorityOf(pair.certificate, pair.key, crypto)
      authorities.set(pair.certificate, authority)
      const request = certificateRequestOf(found.spec.request)
      const { usages = [], signerName, expirationSeconds } = found.spec
      const problem = signers[signerName]?.(request, usages)
      if (problem) return markFailed(kit, found, problem)
      const longest = signing.durationMs ?? durationDefaultMs
      const durationMs = Math.min(longest, Math.max(durationMinMs, expirationSeconds === undefined ? longest : expirationSeconds * 1000))
      const certificate = btoa(issue(request, authority, crypto, { usages, now: kit.now(), durationMs }))
      await kit.client.updateStatus(certificateSigningRequests, { ...found, status: { ...found.status, certificate } })
      return undefined
    }
  },
}

/** If any per-signer CA is configured, a signer without its own CA signs nothing. */
function signingPairFor({ bySigner, certificate, key }: SigningSettings, signer: string): SigningPair | undefined {
  if (bySigner) return bySigner[signer]
  return certificate && key ? { certificate, key } : undefined
}

function needsSigning({ spec, status }: CertificateSigningRequest): boolean {
  const { certificate, conditions } = status ?? {}
  const wanted = conditionIs(conditions, 'Approved', 'True') && !conditionIs(conditions, 'Failed', 'True')
  return !certificate && wanted && signers[spec.signerName] !== undefined
}

async function markFailed({ client, now }: ControllerKit, request: CertificateSigningRequest, message: string): Promise<undefined> {
  const time = formatTime(now())
  const condition = { type: 'Failed', status: 'True', reason: 'SignerValidationFailure', message, lastUpdateTime: time }
  const conditions = [...(request.status?.conditions ?? []), condition]
  await client.updateStatus(certificateSigningRequests, { ...request, status: { ...request.status, conditions } })
}

function validateClientUsages(usages: readonly string[]): string | undefined {
  const invalid = usages.find((usage) => !['client auth', 'digital signature', 'key encipherment'].includes(usage))
  if (invalid) return `invalid usage for client certificate: ${invalid}`
  return usages.includes('client auth') ? undefined : 'missing required usage for client certificate: client auth'
}
