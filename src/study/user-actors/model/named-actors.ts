/** The names in an error's `actors` property. */
export function actorsNamedBy(error: unknown): string[] | undefined {
  const actors = (error as { readonly actors?: unknown } | null | undefined)?.actors
  return Array.isArray(actors) ? actors.filter((name) => typeof name === 'string') : undefined
}
