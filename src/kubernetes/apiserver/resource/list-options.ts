/**
 * Parses and validates the query parameters of reads (meta.k8s.io/v1 ListOptions, GetOptions), with the errors of
 * apimachinery/pkg/apis/meta/internalversion/validation and of upstream's query conversion.
 */
import { ApiError, badRequest } from '../../api/meta/status.js'
import { type FieldError, field, forbiddenField, invalidObject, notSupported } from '../../api/validation/field-path.js'

export interface ListOptions {
  readonly labelSelector: string
  readonly fieldSelector: string
  /** '', '0' or a positive integer. */
  readonly resourceVersion: string
  readonly resourceVersionMatch: string
  /** 0: no limit. */
  readonly limit: number
  readonly continue: string
  readonly watch: boolean
  readonly allowWatchBookmarks: boolean
  readonly sendInitialEvents: boolean | undefined
  readonly timeoutSeconds: number | undefined
}

/** Throws ApiError 400 or 422 for invalid options. */
export function parseListOptions(query: URLSearchParams, watch: boolean, hasWatchList = true): ListOptions {
  const given: ListOptions = {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    resourceVersion: query.get('resourceVersion') ?? '',
    resourceVersionMatch: query.get('resourceVersionMatch') ?? '',
    limit: Math.max(0, integerParameter(query, 'limit') ?? 0),
    continue: query.get('continue') ?? '',
    watch,
    allowWatchBookmarks: booleanParameter(query, 'allowWatchBookmarks') ?? false,
    sendInitialEvents: booleanParameter(query, 'sendInitialEvents'),
    timeoutSeconds: integerParameter(query, 'timeoutSeconds'),
  }
  const options = watch ? withInitialEvents(given) : given
  const errors = watch ? watchErrors(hasWatchList ? options : given, hasWatchList) : listErrors(options)
  if (errors.length > 0) throw invalidObject({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', errors)
  if (watch) parseResourceVersion(options.resourceVersion)
  else if (options.continue === '') checkListedVersion(options.resourceVersion)
  return options
}

/** A watch with resourceVersion '' or '0' implies sendInitialEvents (SetListOptionsDefaults). */
function withInitialEvents(options: ListOptions): ListOptions {
  const { resourceVersion, resourceVersionMatch, sendInitialEvents } = options
  if (sendInitialEvents !== undefined || resourceVersionMatch !== '' || (resourceVersion !== '' && resourceVersion !== '0')) return options
  return { ...options, sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' }
}

/** Upstream reports a list's malformed resourceVersion as a 400. Other verbs get the 500 from parseResourceVersion(). */
function checkListedVersion(text: string): void {
  try {
    parseResourceVersion(text)
  } catch (error) {
    throw error instanceof ApiError ? badRequest(`invalid resource version: ${error.message}`) : error
  }
}

/** Returns 0 for ''. Throws upstream's 500 if the text is not a uint64. */
export function parseResourceVersion(text: string): number {
  if (text === '') return 0
  const why = !/^\d+$/.test(text) ? 'invalid syntax' : BigInt(text) >= 1n << 64n ? 'value out of range' : undefined
  if (why === undefined) return Number(text)
  const shown = JSON.stringify(text)
  throw new ApiError(500, '', `resourceVersion: Invalid value: ${shown}: strconv.ParseUint: parsing ${shown}: ${why}`)
}

/** Follows upstream's query conversion: '0' and 'false' are false, and any other value, even '', is true. Undefined if absent. */
export function booleanParameter(query: URLSearchParams, name: string): boolean | undefined {
  const value = query.get(name)
  return value === null ? undefined : value !== '0' && value.toLowerCase() !== 'false'
}

/** Returns undefined if the parameter is absent. Throws ApiError 400 if it is not an int64. */
export function integerParameter(query: URLSearchParams, name: string): number | undefined {
  const value = query.get(name)
  if (value === null) return undefined
  const refused = (why: string) => badRequest(`strconv.ParseInt: parsing ${JSON.stringify(value)}: ${why}`)
  if (!/^[+-]?\d+$/.test(value)) throw refused('invalid syntax')
  if (BigInt.asIntN(64, BigInt(value)) !== BigInt(value)) throw refused('value out of range')
  return Number(value)
}

const match = field('resourceVersionMatch')

function listErrors({ resourceVersion, resourceVersionMatch, continue: token, sendInitialEvents }: ListOptions): FieldError[] {
  const errors: FieldError[] = []
  if (resourceVersionMatch !== '') {
    if (resourceVersion === '') errors.push(forbiddenField(match, 'resourceVersionMatch is forbidden unless resourceVersion is provided'))
    if (token !== '') errors.push(forbiddenField(match, 'resourceVersionMatch is forbidden when continue is provided'))
    if (resourceVersionMatch !== 'Exact' && resourceVersionMatch !== 'NotOlderThan')
      errors.push(notSupported(match, resourceVersionMatch, ['Exact', 'NotOlderThan', '']))
    if (resourceVersionMatch === 'Exact' && resourceVersion === '0')
      errors.push(forbiddenField(match, 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"'))
  }
  if (sendInitialEvents !== undefined) errors.push(forbiddenField(field('sendInitialEvents'), 'sendInitialEvents is forbidden for list'))
  return errors
}

function watchErrors({ resourceVersionMatch, continue: token, sendInitialEvents }: ListOptions, hasWatchList: boolean): FieldError[] {
  const errors: FieldError[] = []
  if (sendInitialEvents !== undefined && resourceVersionMatch !== 'NotOlderThan')
    errors.push(forbiddenField(match, 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan'))
  if (sendInitialEvents !== undefined && !hasWatchList)
    errors.push(
      forbiddenField(field('sendInitialEvents'), 'sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled'),
    )
  if (resourceVersionMatch !== '') {
    if (sendInitialEvents === undefined)
      errors.push(forbiddenField(match, 'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided'))
    if (resourceVersionMatch !== 'NotOlderThan') errors.push(notSupported(match, resourceVersionMatch, ['NotOlderThan']))
    if (token !== '') errors.push(forbiddenField(match, 'resourceVersionMatch is forbidden when continue is provided'))
  }
  return errors
}
