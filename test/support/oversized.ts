/** Building blocks for manifests that exceed a limit on the number of objects. */

/**
 * A YAML comment that the parser refuses. If an input with this comment gets an error about its size instead, the parser never ran. The
 * padding makes the input large enough for its objects to be counted before it is parsed.
 */
export const broken = `# \x00${' '.repeat(70_000)}\n`
/** Matches the parser's error for `broken`. */
export const reachedParser = { message: /control characters/ }
export const many = (count: number, make) => Array.from({ length: count }, (_, i) => make(`n${i}`))
export const objects = (count: number, kind = 'ConfigMap', metadata = {}) =>
  many(count, (name) => ({ apiVersion: 'v1', kind, metadata: { name, ...metadata } }))
