/** Values that differ between any two runs: uids, resource versions and times. */

const uid = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gi
const time = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)/g
const versionField = /resource[-_]?version$/i
const versionInJson = /(resourceVersion":\s*")\d+/gi

export function maskGenerated(text: string): string {
  return text.replace(uid, '<uid>').replace(time, '<time>').replace(versionInJson, '$1<version>')
}

/** Replaces uids, resource versions and times with placeholders at any depth. A missing value still differs from a present one. */
export function withoutGenerated(value: unknown): unknown {
  if (typeof value === 'string') return maskGenerated(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withoutGenerated)
  const fields = new Map<string, unknown[]>()
  for (const [field, item] of Object.entries(value)) {
    const key = maskGenerated(field)
    const isVersion = versionField.test(field) && typeof item !== 'object' && /^\d+$/.test(String(item))
    fields.set(key, [...(fields.get(key) ?? []), isVersion ? '<version>' : withoutGenerated(item)])
  }
  // Several keys can mask to the same text, as in a map keyed by uid. Their values become a sorted list, so that order does not matter.
  return Object.fromEntries(
    [...fields].map(([key, items]) => [key, items.length > 1 ? items.map((one) => JSON.stringify(one)).sort() : items[0]]),
  )
}
