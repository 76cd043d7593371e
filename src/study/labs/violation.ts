/** The error for a broken rule. A counterexample marks its `actors`. */
export const violation = (message: string, actors: readonly string[], options?: ErrorOptions): Error =>
  Object.assign(new Error(message, options), { actors })
