/** Parts of inputs that are past a limit on a count. */

/** The parser refuses this comment, so an error about the size shows that the parser never ran. It is long enough to cause a skim. */
export const broken = `# \x00${' '.repeat(70_000)}\n`
export const reachedParser = { message: /control characters/ }
export const many = (count: number, make) => Array.from({ length: count }, (_, i) => make(`n${i}`))
export const objects = (count: number, kind = 'ConfigMap', metadata = {}) =>
  many(count, (name) => ({ apiVersion: 'v1', kind, metadata: { name, ...metadata } }))
