/** Validates CertificateSigningRequests (pkg/apis/certificates/validation). */

import { DerError } from '../../../../base/pki/der.js'
import { certificateOf } from '../../../../base/pki/parse/certificate.js'
import { certificateRequestOf } from '../../../../base/pki/parse/certificate-request.js'
import { DerReader } from '../../../../base/pki/parse/der-reader.js'
import { type PemBlock, pemBlocks } from '../../../../base/pki/pem.js'
import { signatureProblem } from '../../../../base/pki/verify/signature.js'
import type { StrategyContext } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import type { CertificateSigningRequest, CertificateSigningRequestCondition } from '../../types/certificates-v1.js'
import { duplicates, each, oneOf, same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { validateSignerName } from '../signer-name.js'
import { unifiedDiff } from '../unified-diff.js'

const usages = (
  'any,cert sign,client auth,code signing,content commitment,crl sign,data encipherment,decipher only,digital signature,email protection,encipher only,' +
  'ipsec end system,ipsec tunnel,ipsec user,key agreement,key encipherment,microsoft sgc,netscape sgc,ocsp signing,s/mime,server auth,signing,timestamping'
).split(',')
const legacySigner = 'kubernetes.io/legacy-unknown'
const minSeconds = 600
const decisions = ['Approved', 'Denied']
/** These conditions cannot be removed, and their status must be True. */
const finalConditions = [...decisions, 'Failed']

/** Values that are invalid in a new object, and that an existing object may keep. */
interface LegacyAllowances {
  readonly oldUsages: boolean
  readonly oldSigner: boolean
  readonly oldConditions: boolean
  readonly bothApprovedAndDenied: boolean
}

/** The status fields that a request may write, which depend on the subresource. */
interface WritableFields {
  readonly certificate: boolean
  readonly approval: boolean
}

/** The spec is optional here because validation is what requires it. */
type Csr = ApiObject & Partial<CertificateSigningRequest>

const noExceptions: LegacyAllowances = { oldUsages: false, oldSigner: false, oldConditions: false, bothApprovedAndDenied: false }

const conditionsOf = (object: Csr): readonly CertificateSigningRequestCondition[] => object.status?.conditions ?? []

export const validateCertificateSigningRequest = (object: Csr, context: StrategyContext): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...requestErrors(object.spec?.request, context),
  ...validateCsr(object, noExceptions, true),
]

export const validateCertificateSigningRequestUpdate = (object: Csr, old: Csr): FieldError[] =>
  validateCsrUpdate(object, old, { certificate: false, approval: false })
export const validateCertificateSigningRequestStatusUpdate = (object: Csr, old: Csr): FieldError[] =>
  validateCsrUpdate(object, old, { certificate: true, approval: false })
/** Validates an update of the approval subresource. */
export const validateCertificateSigningRequestApproval = (object: Csr, old: Csr): FieldError[] =>
  validateCsrUpdate(object, old, { certificate: false, approval: true })

function validateCsr(object: Csr, allowances: LegacyAllowances, certificateToo: boolean): FieldError[] {
  const { spec, status } = object
  const {
    usages: requestedUsages = [],
    signerName: signer = '',
    expirationSeconds,
  }: Partial<CertificateSigningRequest['spec']> = spec ?? {}
  const path = field('spec')
  const errors: FieldError[] = []
  if (requestedUsages.length === 0) errors.push(required(path.child('usages')))
  if (!allowances.oldUsages) {
    errors.push(...each(requestedUsages, path.child('usages'), (usage, at) => oneOf(usage, at, usages)))
    errors.push(...duplicates(requestedUsages, path.child('usages')))
  }
  const signerAt = path.child('signerName')
  if (signer === legacySigner && !allowances.oldSigner)
    errors.push(invalid(signerAt, signer, 'the legacy signerName is not allowed via this API version'))
  else errors.push(...validateSignerName(signer, signerAt))
  if (expirationSeconds !== undefined && expirationSeconds < minSeconds)
    errors.push(
      invalid(path.child('expirationSeconds'), expirationSeconds, 'may not specify a duration less than 600 seconds (10 minutes)'),
    )
  errors.push(...conditionErrors(conditionsOf(object), field('status', 'conditions'), allowances))
  return certificateToo ? [...errors, ...certificateErrors(status?.certificate, field('status', 'certificate'))] : errors
}

/** An update cannot change the request, so only a create checks it. */
function requestErrors(base64: string | undefined, { verify }: StrategyContext): FieldError[] {
  let problem: string | undefined
  try {
    const request = certificateRequestOf(base64 ?? '')
    problem = verify && signatureProblem(request, request.key, verify)
  } catch (error) {
    if (!(error instanceof DerError)) throw error
    problem = error.message
  }
  return problem ? [invalid(field('spec', 'request'), base64, problem)] : []
}

function certificateErrors(certificate: string | undefined, path: FieldPath): FieldError[] {
  if (!certificate) return []
  const blocks = pemBlocks(atob(certificate))
  const problem = blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : blocks.map(blockProblem).find(Boolean)
  return problem ? [invalid(path, '<certificate data>', problem)] : []
}

function blockProblem({ type, hasHeaders, bytes }: PemBlock): string | undefined {
  if (type !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`
  if (hasHeaders) return 'no PEM block headers are permitted'
  if (bytes.length === 0) return 'found CERTIFICATE PEM block containing 0 certificates'
  try {
    const certificates = new DerReader(bytes, 'certificate')
    while (!certificates.isEmpty) certificateOf(certificates.element().der)
    return undefined
  } catch (error) {
    if (error instanceof DerError) return error.message
    throw error
  }
}

function conditionErrors(
  conditions: readonly CertificateSigningRequestCondition[],
  path: FieldPath,
  allowances: LegacyAllowances,
): FieldError[] {
  const seen = new Set<string>()
  return each(conditions, path, ({ type, status }, at) => {
    const errors = type || allowances.oldConditions ? [] : [required(at.child('type'))]
    if (!status) errors.push(required(at.child('status')))
    else errors.push(...oneOf(status, at.child('status'), finalConditions.includes(type) ? ['True'] : ['False', 'True', 'Unknown']))
    const opposite = type === 'Approved' ? 'Denied' : type === 'Denied' ? 'Approved' : undefined
    if (opposite && seen.has(opposite) && !allowances.bothApprovedAndDenied)
      errors.push(invalid(at.child('type'), type, 'Approved and Denied conditions are mutually exclusive'))
    if (seen.has(type) && !allowances.oldConditions) errors.push(duplicate(at.child('type'), type))
    seen.add(type)
    return errors
  })
}

/** Returns the conditions as upstream prints its internal type. */
function internalConditions(conditions: readonly CertificateSigningRequestCondition[]): unknown {
  return conditions.map(({ type, status, reason = '', message = '', lastUpdateTime = null, lastTransitionTime = null }) => ({
    Type: type,
    Status: status,
    Reason: reason,
    Message: message,
    LastUpdateTime: lastUpdateTime,
    LastTransitionTime: lastTransitionTime,
  }))
}

function validateCsrUpdate(object: Csr, before: Csr, writable: WritableFields): FieldError[] {
  const old = conditionsOf(before)
  const types = old.map(({ type }) => type)
  const oldUsages = before.spec?.usages ?? []
  const allowances: LegacyAllowances = {
    oldUsages: oldUsages.some((usage, i) => !usages.includes(usage) || oldUsages.indexOf(usage) < i),
    oldSigner: before.spec?.signerName === legacySigner,
    oldConditions: types.includes('') || new Set(types).size < types.length,
    bothApprovedAndDenied: decisions.every((type) => types.includes(type)),
  }
  const changed = (object.status?.certificate ?? '') !== (before.status?.certificate ?? '')
  const path = field('status', 'conditions')
  const certificateAt = field('status', 'certificate')
  const errors = [
    ...validateKubeFinalizers(object.metadata),
    ...validateFullMetadata(object.metadata, { namespaced: false, nameRule: 'path-segment' }),
    ...validateCsr(object, allowances, changed),
  ]
  const ofType = (list: readonly CertificateSigningRequestCondition[], type: string): CertificateSigningRequestCondition[] =>
    list.filter((condition) => condition.type === type)
  for (const type of finalConditions)
    if (ofType(conditionsOf(object), type).length < ofType(old, type).length)
      errors.push(forbiddenField(path, `updates may not remove a condition of type "${type}"`))
  if (changed && !writable.certificate) errors.push(forbiddenField(certificateAt, 'updates may not set certificate content'))
  else if (changed && before.status?.certificate)
    errors.push(forbiddenField(certificateAt, 'updates may not modify existing certificate content'))
  if (writable.approval) return errors
  for (const type of decisions) {
    const now = ofType(conditionsOf(object), type)
    const then = ofType(old, type)
    if (now.length > then.length) errors.push(forbiddenField(path, `updates may not add a condition of type "${type}"`))
    else if (now.length === then.length && !same(now, then))
      errors.push(
        forbiddenField(
          path,
          `updates may not modify a condition of type "${type}"\n${unifiedDiff(internalConditions(then), internalConditions(now))}`,
        ),
      )
  }
  return errors
}
