/** Building blocks for manifests that exceed a limit on the number of objects. */

/** A YAML document that the parser refuses. If an input that ends with it gets an error about its size instead, parsing stopped early. */
export const broken = '\n---\na: "\\q"\n'
/** Matches the parser's error for `broken`. */
export const reachedEnd = { message: /invalid escape/ }
export const many = (count: number, make) => Array.from({ length: count }, (_, i) => make(`n${i}`))
export const objects = (count: number, kind = 'ConfigMap', metadata = {}) =>
  many(count, (name) => ({ apiVersion: 'v1', kind, metadata: { name, ...metadata } }))
