/**
 * Validates PodCertificateRequests, with which a kubelet requests a certificate for a Pod and proves possession of the key
 * (pkg/apis/certificates/validation). The status is validated in pod-certificate-status.ts.
 */
import { bytesOfBase64 } from '../../../../base/bytes.js'
import { certificateRequestIn } from '../../../../base/pki/parse/certificate-request.js'
import { unlessMalformed } from '../../../../base/pki/parse/der-reader.js'
import { type PublicKey, publicKeyOf } from '../../../../base/pki/parse/public-key.js'
import { keyProblem, signatureProblem } from '../../../../base/pki/verify/signature.js'
import type { StrategyContext } from '../../kind.js'
import type { PodCertificateRequest } from '../../types/certificates-v1beta1.js'
import { dnsSubdomain, entriesOf, same, validateKubeFinalizers } from '../checks.js'
import { validateUserAnnotations } from '../domain-path.js'
import { type FieldError, type FieldPath, field, invalid, invalidWithoutValue, required, tooLong } from '../field-path.js'
import { byteLength } from '../names.js'
import { fieldImmutable } from '../object-meta.js'
import { isKubernetesSigner, validateSignerName } from '../signer-name.js'

type Spec = PodCertificateRequest['spec']

const uidBytesMax = 128
const keyBytesMax = 10 * 1024
const secondsMin = 3600
const secondsMax = 91 * 86_400
/** The limit for signers under kubernetes.io. */
const kubernetesSignerSecondsMax = 86_400
const rsaBits = [3072, 4096]
const path = field('spec')

export const specOf = (object: PodCertificateRequest): Spec => object.spec ?? ({} as Spec)

export function validatePodCertificateRequest(object: PodCertificateRequest, context: StrategyContext): FieldError[] {
  const spec = specOf(object)
  const errors = [
    ...validateKubeFinalizers(object.metadata),
    ...validateSignerName(spec.signerName ?? '', path.child('signerName')),
    ...validateUserAnnotations(spec.unverifiedUserAnnotations, path.child('unverifiedUserAnnotations')),
    ...dnsSubdomain(spec.podName, path.child('podName')),
    ...uidErrors(spec.podUID, path.child('podUID')),
    ...dnsSubdomain(spec.serviceAccountName, path.child('serviceAccountName')),
    ...uidErrors(spec.serviceAccountUID, path.child('serviceAccountUID')),
    ...dnsSubdomain(spec.nodeName, path.child('nodeName')),
    ...uidErrors(spec.nodeUID, path.child('nodeUID')),
  ]
  const { maxExpirationSeconds: seconds } = spec
  if (seconds === undefined) return [...errors, required(path.child('maxExpirationSeconds'), 'must be set')]
  const max = isKubernetesSigner(spec.signerName ?? '') ? kubernetesSignerSecondsMax : secondsMax
  if (seconds < secondsMin || seconds > max)
    errors.push(invalid(path.child('maxExpirationSeconds'), seconds, `must be in the range [${secondsMin}, ${max}]`))
  const { stubPKCS10Request: request, pkixPublicKey: key, proofOfPossession: proof } = spec
  if (request && !key && !proof) return [...errors, ...requestErrors(bytesOfBase64(request), context)]
  if (!request && key && proof) return [...errors, ...keyErrors(spec, context)]
  return [...errors, invalidWithoutValue(path, 'exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set')]
}

/** The spec is immutable. */
export function validatePodCertificateRequestUpdate(object: PodCertificateRequest, old: PodCertificateRequest): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(same(current, previous) ? [] : [invalid(path, internalSpec(current), fieldImmutable)]),
  ]
}

/** Returns the spec as upstream prints its internal type. */
const internalSpec = (spec: Spec): unknown => ({
  SignerName: spec.signerName,
  PodName: spec.podName,
  PodUID: spec.podUID,
  ServiceAccountName: spec.serviceAccountName,
  ServiceAccountUID: spec.serviceAccountUID,
  NodeName: spec.nodeName,
  NodeUID: spec.nodeUID,
  MaxExpirationSeconds: spec.maxExpirationSeconds ?? null,
  PKIXPublicKey: spec.pkixPublicKey || null,
  ProofOfPossession: spec.proofOfPossession || null,
  StubPKCS10Request: spec.stubPKCS10Request || null,
  UnverifiedUserAnnotations: spec.unverifiedUserAnnotations ? Object.fromEntries(entriesOf(spec.unverifiedUserAnnotations)) : null,
})

function uidErrors(uid: string | undefined, at: FieldPath): FieldError[] {
  if (!uid) return [invalid(at, '', 'must not be empty')]
  return byteLength(uid) > uidBytesMax ? [tooLong(at, uidBytesMax)] : []
}

function requestErrors(bytes: Uint8Array, { verify }: StrategyContext): FieldError[] {
  const at = path.child('stubPKCS10Request')
  if (bytes.length > keyBytesMax) return [tooLong(at, keyBytesMax)]
  const request = unlessMalformed(() => certificateRequestIn(bytes))
  if (!request) return [invalidWithoutValue(at, 'must be a valid PKCS#10 CSR')]
  const weak = strengthErrors(request.key, at, 'P256, P384, or P521')
  if (weak) return weak
  return verify && signatureProblem(request, request.key, verify) ? [invalidWithoutValue(at, 'invalid signature')] : []
}

/** The algorithm with which each key type signs the Pod's UID. */
const proofAlgorithms = {
  ecdsa: { keyType: 'ecdsa', digest: 'sha256' },
  rsa: { keyType: 'rsa', digest: 'sha256', saltBytes: 'any' },
  ed25519: { keyType: 'ed25519' },
} as const

/** Validates the older form of the proof: a public key and a signature of the Pod's UID. */
function keyErrors({ pkixPublicKey = '', proofOfPossession = '', podUID }: Spec, { verify }: StrategyContext): FieldError[] {
  const at = path.child('pkixPublicKey')
  const proofAt = path.child('proofOfPossession')
  const bytes = bytesOfBase64(pkixPublicKey)
  const proof = bytesOfBase64(proofOfPossession)
  if (bytes.length > keyBytesMax) return [tooLong(at, keyBytesMax)]
  if (proof.length > keyBytesMax) return [tooLong(proofAt, keyBytesMax)]
  const key = unlessMalformed(() => publicKeyOf(bytes))
  if (!key || (key.type === 'other' && !key.isKnown)) return [invalid(at, pkixPublicKey, 'must be a valid PKIX-serialized public key')]
  if (key.type === 'other') return [invalid(at, pkixPublicKey, unknownKey)]
  const weak = strengthErrors(key, at, 'P256 or P384')
  if (weak) return weak
  const proven = !keyProblem(key) && verify?.(key, proofAlgorithms[key.type], new TextEncoder().encode(podUID), proof)
  return proven === false ? [invalidWithoutValue(proofAt, 'could not verify proof-of-possession signature')] : []
}

const unknownKey = 'unknown public key type; supported types are Ed25519, ECDSA, and RSA'

/** Returns undefined if the key's type and size are allowed. */
function strengthErrors(key: PublicKey, at: FieldPath, curves: string): FieldError[] | undefined {
  if (key.type === 'other') return [invalidWithoutValue(at, unknownKey)]
  if (key.type === 'ecdsa' && key.curve === 'P-224')
    return [invalid(at, `curve ${key.curve}`, `elliptic public keys must use curve ${curves}`)]
  if (key.type !== 'rsa') return undefined
  const bits = 8 * key.modulus.length
  return rsaBits.includes(bits) ? undefined : [invalid(at, `${bits}-bit modulus`, 'RSA keys must have modulus size 3072 or 4096')]
}
