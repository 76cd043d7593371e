/** Event, in core/v1 and events.k8s.io/v1: pkg/registry/core/event/strategy.go. */
import type { Strategy } from '../../kind.js'
import { type Printer, type Row, tablePrinter } from '../../printers/cells.js'
import { eventRow, eventsV1Row } from '../../printers/cluster.js'
import type { Event, ObjectReference } from '../../types/core-v1.js'
import type { Event as EventsV1Event } from '../../types/events-v1.js'
import { validateEvent, validateEventsV1, validateEventsV1Update } from '../../validation/core/event.js'

/** Returns the field selectors for the reference to the Event's subject. */
function referenceFields<T>(
  prefix: string,
  referenceOf: (object: T) => ObjectReference | undefined,
): Record<string, (object: T) => string> {
  const names = ['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath'] as const
  return Object.fromEntries(names.map((name) => [`${prefix}.${name}`, (object: T) => referenceOf(object)?.[name] ?? '']))
}

/** Marks the Name column with the 'name' format, although it comes last. */
function eventTable<T>(row: Row<T>): Printer<T> {
  const { columns } = tablePrinter('Event', row)
  return { columns: columns.map((column) => (column.name === 'Name' ? { ...column, format: 'name' } : column)), row }
}

export const eventStrategy: Strategy<Event> = {
  validate: validateEvent,
  // Old clients derive an Event's name from its subject's name, so it may be too long for a DNS subdomain.
  nameRule: 'path-segment',
  allowCreateOnUpdate: true,
  selectableFields: {
    ...referenceFields('involvedObject', (object: Event) => object.involvedObject),
    reason: (object) => object.reason ?? '',
    reportingComponent: (object) => object.reportingComponent ?? '',
    source: (object) => object.source?.component || (object.reportingComponent ?? ''),
    type: (object) => object.type ?? '',
  },
  revalidatesMetadata: 'never',
  validatesMetadataLast: true,
  ...eventTable(eventRow),
}

export const eventsV1Strategy: Strategy<EventsV1Event> = {
  validate: validateEventsV1,
  validateUpdate: validateEventsV1Update,
  allowCreateOnUpdate: true,
  selectableFields: {
    ...referenceFields('regarding', (object: EventsV1Event) => object.regarding),
    reason: (object) => object.reason ?? '',
    reportingController: (object) => object.reportingController ?? '',
    type: (object) => object.type ?? '',
  },
  ...eventTable(eventsV1Row),
}
