/** Validates PriorityLevelConfigurations: concurrency shares and queuing (pkg/apis/flowcontrol/validation). */
import type {
  LimitedPriorityLevelConfiguration,
  LimitResponse,
  PriorityLevelConfiguration,
  PriorityLevelConfigurationSpec,
  QueuingConfiguration,
} from '../../types/flowcontrol-v1.js'
import { validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { validateConditionTypes } from './flow-schema.js'

const maxQueues = 10_000_000
const maxEntropyBits = 60

export function validatePriorityLevelConfiguration(object: PriorityLevelConfiguration): FieldError[] {
  const { spec, status } = object
  const { type = '', exempt, limited }: Partial<PriorityLevelConfigurationSpec> = spec ?? {}
  const path = field('spec')
  const errors = validateKubeFinalizers(object.metadata)
  if ((object.metadata.name === 'exempt') !== (type === 'Exempt'))
    errors.push(invalid(path.child('type'), type, "must be 'Exempt' if and only if `name` is 'exempt'"))
  if (type === 'Exempt') {
    if (limited) errors.push(forbiddenField(path.child('limited'), 'must be nil if the type is not Limited'))
    if (exempt) errors.push(...validateShares(exempt, path.child('exempt')))
  } else if (type === 'Limited') {
    if (exempt) errors.push(forbiddenField(path.child('exempt'), 'must be nil if the type is Limited'))
    if (limited) errors.push(...limitedErrors(limited, path.child('limited')))
    else errors.push(required(path.child('limited'), 'must not be empty when type is Limited'))
  } else errors.push(type ? notSupported(path.child('type'), type, ['Exempt', 'Limited']) : required(path.child('type')))
  return [...errors, ...validateConditionTypes(status?.conditions, field('status', 'conditions'))]
}

type Shares = Pick<LimitedPriorityLevelConfiguration, 'nominalConcurrencyShares' | 'lendablePercent'>

const validateLendable = (percent: number | undefined, path: FieldPath): FieldError[] =>
  percent !== undefined && (percent < 0 || percent > 100) ? [invalid(path, percent, 'must be between 0 and 100, inclusive')] : []

function validateShares({ nominalConcurrencyShares: nominal, lendablePercent }: Shares, path: FieldPath): FieldError[] {
  const negative = nominal !== undefined && nominal < 0
  return [
    ...(negative ? [invalid(path.child('nominalConcurrencyShares'), nominal, 'must be a non-negative integer')] : []),
    ...validateLendable(lendablePercent, path.child('lendablePercent')),
  ]
}

function limitedErrors(limited: LimitedPriorityLevelConfiguration, path: FieldPath): FieldError[] {
  const { nominalConcurrencyShares: nominal, limitResponse, lendablePercent, borrowingLimitPercent: borrowing } = limited
  const at = path.child('borrowingLimitPercent')
  return [
    ...validateShares({ nominalConcurrencyShares: nominal }, path),
    ...validateResponse(limitResponse ?? { type: '' }, path.child('limitResponse')),
    ...validateLendable(lendablePercent, path.child('lendablePercent')),
    ...(borrowing !== undefined && borrowing < 0 ? [invalid(at, borrowing, 'if specified, must be a non-negative integer')] : []),
  ]
}

function validateResponse({ type, queuing }: LimitResponse, path: FieldPath): FieldError[] {
  const at = path.child('queuing')
  if (type === 'Reject') return queuing ? [forbiddenField(at, 'must be nil if limited.limitResponse.type is not Limited')] : []
  if (!type) return [required(path.child('type'))]
  if (type !== 'Queue') return [notSupported(path.child('type'), type, ['Queue', 'Reject'])]
  return queuing ? queuingErrors(queuing, at) : [required(at, 'must not be empty if limited.limitResponse.type is Limited')]
}

function queuingErrors({ queueLengthLimit = 0, queues = 0, handSize = 0 }: QueuingConfiguration, path: FieldPath): FieldError[] {
  const positive = 'must be positive'
  const errors = queueLengthLimit <= 0 ? [invalid(path.child('queueLengthLimit'), queueLengthLimit, positive)] : []
  const queuesAt = path.child('queues')
  const handAt = path.child('handSize')
  if (queues <= 0) errors.push(invalid(queuesAt, queues, positive))
  else if (queues > maxQueues) errors.push(invalid(queuesAt, queues, `must not be greater than ${maxQueues}`))
  if (handSize <= 0) errors.push(invalid(handAt, handSize, positive))
  else if (handSize > queues) errors.push(invalid(handAt, handSize, `should not be greater than queues (${queues})`))
  else if (entropyBits(queues, handSize) > maxEntropyBits) {
    const message = `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${maxEntropyBits}`
    errors.push(invalid(handAt, handSize, message))
  }
  return errors
}

/** The hash bits that shuffle sharding needs to deal a hand (shufflesharding.RequiredEntropyBits). */
const entropyBits = (deck: number, hand: number): number => Math.ceil(Math.log2(deck) * hand)
