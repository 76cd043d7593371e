/**
 * Validates the status of a PodCertificateRequest (ValidatePodCertificateRequestStatusUpdate). It can be set once, to Issued, Denied or
 * Failed. An issued certificate must match the requested key and the times in the status.
 */
import { bytesOfBase64, sameBytes } from '../../../../base/bytes.js'
import { type Certificate, certificateOf } from '../../../../base/pki/parse/certificate.js'
import { certificateRequestIn } from '../../../../base/pki/parse/certificate-request.js'
import { unlessMalformed } from '../../../../base/pki/parse/der-reader.js'
import { type PemBlock, pemBlocks } from '../../../../base/pki/pem.js'
import type { StrategyContext } from '../../kind.js'
import { parseTime } from '../../meta/time.js'
import type { PodCertificateRequest } from '../../types/certificates-v1beta1.js'
import { each, same, validateKubeFinalizers } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { errorsOf, type FieldError, field, invalid, invalidWithoutValue, notSupported, required, tooLong } from '../field-path.js'
import { byteLength } from '../names.js'
import { specOf } from './pod-certificate-request.js'

type Status = NonNullable<PodCertificateRequest['status']>

const terminalConditions = ['Issued', 'Denied', 'Failed']
const chainBytesMax = 100 * 1024
const minuteMs = 60_000
/** The maximum difference between notBefore and the server's clock. */
const skewMs = 5 * minuteMs
const lifetimeMsMin = 60 * minuteMs
/** The minimum distance of beginRefreshAt from notBefore and notAfter. */
const marginMs = 10 * minuteMs
const path = field('status')
const chainAt = path.child('certificateChain')

const statusOf = (object: PodCertificateRequest): Status => object.status ?? {}
const terminalConditionOf = ({ conditions: list = [] }: Status): string | undefined =>
  list.find(({ type, status }) => status === 'True' && terminalConditions.includes(type))?.type

export function validatePodCertificateStatus(
  object: PodCertificateRequest,
  old: PodCertificateRequest,
  context: StrategyContext,
): FieldError[] {
  const metaErrors = validateKubeFinalizers(object.metadata)
  if (metaErrors.length > 0) return metaErrors
  const current = statusOf(object)
  const previous = statusOf(old)
  const errors = [...validateTerminalConditions(current), ...validateConditions(current.conditions, path.child('conditions'))]
  if (errors.length > 0) return errors
  const unless = (good: boolean, text: string): FieldError[] => (good ? [] : [invalidWithoutValue(path, text)])
  if (terminalConditionOf(previous) !== undefined)
    return unless(same(current, previous), 'immutable after PodCertificateRequest is issued, denied, or failed')
  switch (terminalConditionOf(current)) {
    case undefined:
      return unless(same(current, previous), 'status is immutable unless transitioning to "Issued", "Denied", or "Failed"')
    case 'Issued':
      return validateIssued(current, old, context)
    default:
      return unless(
        same(current, { conditions: current.conditions }),
        'non-condition status fields must be empty when denying or failing the PodCertificateRequest',
      )
  }
}

function validateTerminalConditions({ conditions: list }: Status): FieldError[] {
  let known = 0
  return each(list, path.child('conditions'), ({ type, status }, _at, i) => {
    // Upstream's paths have a dot before the index here.
    const at = path.child('conditions', `[${i}]`)
    if (!terminalConditions.includes(type)) return [notSupported(at.child('type'), type, terminalConditions)]
    const text = 'There may be at most one condition with type "Issued", "Denied", or "Failed"'
    return [
      ...(++known > 1 ? [invalid(at.child('type'), type, text)] : []),
      ...(status === 'True' ? [] : [notSupported(at.child('status'), status, ['True'])]),
    ]
  })
}

function validateIssued(status: Status, request: PodCertificateRequest, { now }: StrategyContext): FieldError[] {
  const { certificateChain: chain = '' } = status
  if (byteLength(chain) > chainBytesMax) return [tooLong(chainAt, chainBytesMax)]
  const invalidValue = (text: string): FieldError[] => [invalid(chainAt, chain, text)]
  const [first, ...others] = pemBlocks(chain)
  if (!first) return invalidValue('issued certificate chain must contain at least one certificate')
  if (first.type !== 'CERTIFICATE') return invalidValue('issued certificate chain must consist entirely of CERTIFICATE PEM blocks')
  const leaf = certificateIn(first)
  if (!leaf) return invalidValue('leaf certificate does not parse as valid X.509')
  const errors = nameErrors(leaf)
  if (!sameBytes(leaf.publicKey, keyOf(request)))
    return [...errors, ...invalidValue('leaf certificate was not issued to the requested public key')]
  errors.push(...validateTimesPresent(status))
  if (errors.length > 0) return errors
  const times = timeErrors(status, leaf, { now, maxMs: (specOf(request).maxExpirationSeconds ?? 0) * 1000 })
  if (times) return [times]
  for (const other of others) {
    if (other.type !== 'CERTIFICATE') return invalidValue('issued certificate chain must consist entirely of CERTFICATE PEM blocks')
    if (!certificateIn(other)) return invalidValue('intermediate certificate does not parse as valid X.509')
  }
  return []
}

const certificateIn = ({ bytes }: PemBlock): Certificate | undefined => unlessMalformed(() => certificateOf(bytes))

/** Returns the public key in the request. */
function keyOf(request: PodCertificateRequest): Uint8Array {
  const { stubPKCS10Request: stub, pkixPublicKey } = specOf(request)
  return stub ? certificateRequestIn(bytesOfBase64(stub)).publicKey : bytesOfBase64(pkixPublicKey ?? '')
}

function nameErrors({ dnsNames, emailAddresses }: Certificate): FieldError[] {
  const errors = errorsOf(dnsNames, (name) => [
    ...(name === '' ? [invalid(chainAt, name, 'leaf certificate should not contain empty DNSName')] : []),
    ...(name.includes('..') ? [invalid(chainAt, name, "leaf certificate's DNSName should not contain '..'")] : []),
    ...(/^\.|\.$/.test(name) ? [invalid(chainAt, name, "leaf certificate's DNSName should not start or end with '.'")] : []),
  ])
  const malformed = emailAddresses.filter((address) => !/^[^\s@<>,;:"()[\]\\]+@[^\s@<>,;:"()\\]+$/.test(address))
  return [...errors, ...malformed.map((address) => invalid(chainAt, address, 'leaf certificate should not contain invalid EmailAddress'))]
}

function validateTimesPresent({ notBefore, notAfter, beginRefreshAt }: Status): FieldError[] {
  const text = 'must be present and consistent with the issued certificate'
  return [
    ...(notBefore ? [] : [required(path.child('notBefore'), text)]),
    ...(notAfter ? [] : [required(path.child('notAfter'), text)]),
    ...(beginRefreshAt
      ? []
      : [required(path.child('beginRefreshAt'), 'must be present and in the range [notbefore+10min, notafter-10min]')]),
  ]
}

/** Returns the first error in the status's times. */
function timeErrors(
  { notBefore = '', notAfter = '', beginRefreshAt = '' }: Status,
  leaf: Certificate,
  { now, maxMs }: { readonly now: number; readonly maxMs: number },
): FieldError | undefined {
  const [from = 0, to = 0, refresh = 0] = [notBefore, notAfter, beginRefreshAt].map(parseTime)
  const lifetime = leaf.notAfter - leaf.notBefore
  const fromAt = path.child('notBefore')
  const toAt = path.child('notAfter')
  const refreshAt = path.child('beginRefreshAt')
  if (from !== leaf.notBefore) return invalid(fromAt, notBefore, 'must be set to the NotBefore time encoded in the leaf certificate')
  if (Math.abs(from - now) >= skewMs) return invalid(fromAt, notBefore, "must be set to within 5 minutes of kube-apiserver's current time")
  if (to !== leaf.notAfter) return invalid(toAt, notAfter, 'must be set to the NotAfter time encoded in the leaf certificate')
  // Go prints a duration in nanoseconds.
  if (lifetime < lifetimeMsMin) return invalid(chainAt, lifetime * 1e6, 'leaf certificate lifetime must be >= 1 hour')
  if (lifetime > maxMs)
    return invalid(chainAt, lifetime * 1e6, `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${maxMs / 1000})`)
  if (refresh < from + marginMs) return invalid(refreshAt, beginRefreshAt, 'must be at least 10 minutes after status.notBefore')
  return refresh > to - marginMs ? invalid(refreshAt, beginRefreshAt, 'must be at least 10 minutes before status.notAfter') : undefined
}
