import type { TraceFile } from './event.js'

/**
 * Adds the name of a created object to the request that created it. A recording learns the name only from the response if the server
 * generates it, or if the request came over HTTPS.
 */
export function nameCreatedObjects({ header, records }: TraceFile): TraceFile {
  const created = new Map<string | undefined, readonly string[]>()
  for (const { type, request, objects } of records) if (type === 'result' && request && objects) created.set(request, objects)
  return {
    header,
    records: records.map((record) => {
      const objects = record.type === 'call' && !record.objects ? created.get(record.request) : undefined
      return objects ? { ...record, objects } : record
    }),
  }
}
