/** Reads Prometheus's text format. */

/** The sum of the series with this name and at least these labels. Undefined if there is none. */
export function total(text: string, name: string, labels: Record<string, string> = {}): number | undefined {
  const wanted = Object.entries(labels).map(([key, value]) => new RegExp(`[{,]${key}="${value}"`))
  const lines = text.split('\n').filter((line) => line.split(/[{ ]/, 1)[0] === name && wanted.every((label) => label.test(line)))
  return lines.length === 0 ? undefined : lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0)
}

/** Returns the metric families and series that appear more than once. Prometheus would refuse or drop them. */
export function repeated(text: string): string[] {
  const keys = text.split('\n').flatMap((line) => (line === '' || line.startsWith('# HELP') ? [] : line.slice(0, line.lastIndexOf(' '))))
  return keys.filter((key, i) => keys.indexOf(key) !== i)
}

/** The counters and histogram series of `before` that are lower or missing in `after`. */
export function decreased(before: string, after: string): string[] {
  const read = (text: string) => [...text.matchAll(/^(\w+_(?:total|count|bucket)(?:\{.*\})?) (\S+)$/gm)]
  const now = new Map(read(after).map(([, key, value]) => [key, Number(value)]))
  return read(before).flatMap(([, key, value]) => ((now.get(key) ?? -1) < Number(value) ? key : []))
}
