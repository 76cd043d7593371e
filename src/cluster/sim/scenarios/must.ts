/** Fails a comparison with a model. Unlike assert(), it reports a bug of the part under test, and not one of its caller. */
export function must(condition: unknown, message: string): asserts condition {
  if (!condition) throw new Error(message)
}
