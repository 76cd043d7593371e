/** Validates core/v1 and events.k8s.io/v1 Events. As in upstream's events.go, errors of both use the core/v1 field names. */
import { internalForm } from '../../schema/internal.js'
import type { Event } from '../../types/core-v1.js'
import type { Event as EventsV1Event } from '../../types/events-v1.js'
import { dnsSubdomain, immutable, qualifiedName, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, invalid, required } from '../field-path.js'
import { byteLength } from '../names.js'

/** The fields that both versions have. */
interface EventFields {
  readonly namespace: string
  readonly involved: Event['involvedObject'] | undefined
  readonly eventTime: string | undefined
  readonly reason: string
  readonly message: string
  readonly action: string
  readonly type: string
  readonly reporter: string
  readonly instance: string
  readonly source: { readonly component?: string | undefined; readonly host?: string | undefined } | undefined
  readonly firstTimestamp: string | undefined
  readonly lastTimestamp: string | undefined
  readonly count: number
  readonly series: { readonly count?: number | undefined; readonly lastObservedTime?: string | undefined } | undefined
  readonly related: Event['related']
}

function fromCoreEvent(event: Event): EventFields {
  return {
    namespace: event.metadata.namespace ?? '',
    involved: event.involvedObject,
    eventTime: event.eventTime,
    reason: event.reason ?? '',
    message: event.message ?? '',
    action: event.action ?? '',
    type: event.type ?? '',
    reporter: event.reportingComponent ?? '',
    instance: event.reportingInstance ?? '',
    source: event.source,
    firstTimestamp: event.firstTimestamp,
    lastTimestamp: event.lastTimestamp,
    count: event.count ?? 0,
    series: event.series,
    related: event.related,
  }
}

function fromEventsV1(event: EventsV1Event): EventFields {
  return {
    namespace: event.metadata.namespace ?? '',
    involved: event.regarding,
    eventTime: event.eventTime,
    reason: event.reason ?? '',
    message: event.note ?? '',
    action: event.action ?? '',
    type: event.type ?? '',
    reporter: event.reportingController ?? '',
    instance: event.reportingInstance ?? '',
    source: event.deprecatedSource,
    firstTimestamp: event.deprecatedFirstTimestamp,
    lastTimestamp: event.deprecatedLastTimestamp,
    count: event.deprecatedCount ?? 0,
    series: event.series,
    related: event.related,
  }
}

const shortMax = 128
const messageMax = 1024

function validateEventFields(event: EventFields, reporterField: string): FieldError[] {
  const { namespace, eventTime } = event
  const involvedNamespace = event.involved?.namespace ?? ''
  const namespaceMismatch = invalid(field('involvedObject', 'namespace'), involvedNamespace, 'does not match event.namespace')
  const errors: FieldError[] = []
  if (!eventTime) {
    if (involvedNamespace ? namespace !== involvedNamespace : namespace !== '' && namespace !== 'default') errors.push(namespaceMismatch)
  } else {
    const tooLong = (name: string, text: string, max: number): FieldError[] =>
      byteLength(text) > max ? [invalid(field(name), '', `can have at most ${max} characters`)] : []
    const requiredShortText = (name: string, text: string): FieldError[] => (text ? tooLong(name, text, shortMax) : [required(field(name))])
    if (!involvedNamespace && namespace !== 'default' && namespace !== 'kube-system') errors.push(namespaceMismatch)
    if (!event.reporter) errors.push(required(field(reporterField)))
    errors.push(...qualifiedName(event.reporter, field(reporterField)), ...requiredShortText('reportingInstance', event.instance))
    errors.push(
      ...requiredShortText('action', event.action),
      ...requiredShortText('reason', event.reason),
      ...tooLong('message', event.message, messageMax),
    )
  }
  return [...errors, ...dnsSubdomain(namespace, field('namespace'))]
}

export const validateEvent = (object: Event): FieldError[] => validateEventFields(fromCoreEvent(object), 'reportingComponent')

export function validateEventsV1(object: EventsV1Event): FieldError[] {
  const event = fromEventsV1(object)
  const unset = (name: string, given: unknown): FieldError[] => (given ? [invalid(field(name), '', 'needs to be unset')] : [])
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateEventFields(event, 'reportingController'),
    ...validateSeries(event),
    ...(event.eventTime ? [] : [required(field('eventTime'))]),
    ...(event.type === 'Normal' || event.type === 'Warning' ? [] : [invalid(field('type'), '', `has invalid value: ${event.type}`)]),
    ...unset('firstTimestamp', event.firstTimestamp),
    ...unset('lastTimestamp', event.lastTimestamp),
    ...unset('count', event.count),
    ...unset('source', event.source?.component || event.source?.host),
  ]
}

function validateSeries({ series: given }: EventFields): FieldError[] {
  if (!given) return []
  return [
    ...((given.count ?? 0) < 2 ? [invalid(field('series.count'), '', 'should be at least 2')] : []),
    ...(given.lastObservedTime ? [] : [required(field('series.lastObservedTime'))]),
  ]
}

/** Only the series may change. */
export function validateEventsV1Update(object: EventsV1Event, before: EventsV1Event): FieldError[] {
  const event = fromEventsV1(object)
  const old = fromEventsV1(before)
  const unchanged = (name: string, current: unknown, previous: unknown): FieldError[] => immutable(current, previous, field(name))
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateEventFields(event, 'reportingController'),
    ...(JSON.stringify(event.series) === JSON.stringify(old.series) ? [] : validateSeries(event)),
    ...unchanged('involvedObject', goReference(event.involved), goReference(old.involved)),
    ...unchanged('reason', event.reason, old.reason),
    ...unchanged('message', event.message, old.message),
    ...unchanged('source', goSource(event.source), goSource(old.source)),
    ...unchanged('firstTimestamp', event.firstTimestamp ?? null, old.firstTimestamp ?? null),
    ...unchanged('lastTimestamp', event.lastTimestamp ?? null, old.lastTimestamp ?? null),
    ...unchanged('count', event.count, old.count),
    ...unchanged('reason', event.reason, old.reason),
    ...unchanged('type', event.type, old.type),
    ...unchanged('eventTime', event.eventTime ?? null, old.eventTime ?? null),
    ...unchanged('action', event.action, old.action),
    ...unchanged('related', event.related && goReference(event.related), old.related && goReference(old.related)),
    ...unchanged('reportingController', event.reporter, old.reporter),
    ...unchanged('reportingInstance', event.instance, old.instance),
  ]
}

const goSource = (source: EventFields['source']): unknown => ({ Component: source?.component ?? '', Host: source?.host ?? '' })

const goReference = (reference: EventFields['involved']): unknown => internalForm('ObjectReference', reference ?? {})
