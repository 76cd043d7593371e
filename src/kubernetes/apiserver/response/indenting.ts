/** Indentation multiplies a document's size by its depth, so a very deep one stays compact JSON, which is valid YAML too. */
const meanDepthMax = 50

export function isIndentable(document: unknown): boolean {
  let values = 0
  let depthSum = 0
  const visit = (value: unknown, depth: number): void => {
    values++
    depthSum += depth
    if (typeof value === 'object' && value !== null) for (const inner of Object.values(value)) visit(inner, depth + 1)
  }
  visit(document, 0)
  return depthSum <= values * meanDepthMax
}
