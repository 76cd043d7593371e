/** A module resolution hook that resolves `troupe` and its subpaths to this installation. It works as a synchronous hook too. */
export function resolve<Result>(specifier: string, context: object, nextResolve: (specifier: string, context: object) => Result): Result {
  return nextResolve(specifier, /^troupe(\/|$)/.test(specifier) ? { ...context, parentURL: import.meta.url } : context)
}
