/** Validates LeaseCandidates. */
import type { LeaseCandidate } from '../../types/coordination-v1beta1.js'
import { immutable } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { compareSemver, parseSemver, type Version } from '../semver.js'
import { oldestEmulationVersion, validateLeaseStrategy } from './lease-strategy.js'

/** Go's zero value, which upstream uses for a version that does not parse. */
const zero: Version = { numbers: [0n, 0n, 0n], preRelease: [] }
const path = field('spec')
const specOf = (object: LeaseCandidate): LeaseCandidate['spec'] => object.spec ?? emptySpec
const emptySpec = { leaseName: '', binaryVersion: '', strategy: '' }

export function validateLeaseCandidate(object: LeaseCandidate): FieldError[] {
  const { leaseName, emulationVersion = '', binaryVersion = '', strategy = '' } = specOf(object)
  const errors = leaseName ? [] : [required(path.child('leaseName'))]
  const emulated = version(emulationVersion, path.child('emulationVersion'), errors)
  if (binaryVersion === '') errors.push(required(path.child('binaryVersion')))
  const binary = version(binaryVersion, path.child('binaryVersion'), errors)
  if (binaryVersion && emulationVersion && compareSemver(binary, emulated) < 0)
    errors.push(invalid(path.child('binaryVersion'), binaryVersion, 'must be greater than or equal to `emulationVersion`'))
  if (strategy === '') return [...errors, required(path.child('strategy'))]
  if (strategy === oldestEmulationVersion && compareSemver(emulated, zero) === 0)
    errors.push(required(path.child('emulationVersion'), "must be specified when `strategy` is 'OldestEmulationVersion'"))
  return [...errors, ...validateLeaseStrategy(strategy, path.child('strategy'))]
}

function version(text: string, at: FieldPath, errors: FieldError[]): Version {
  const parsed = text === '' ? zero : parseSemver(text)
  if (typeof parsed !== 'string') return parsed
  errors.push(invalid(at, text, 'must be a valid semantic version'))
  return zero
}

export const validateLeaseCandidateUpdate = (object: LeaseCandidate, old: LeaseCandidate): FieldError[] => [
  ...validateLeaseCandidate(object),
  ...immutable(specOf(object).leaseName ?? '', specOf(old).leaseName ?? '', path.child('leaseName')),
]
