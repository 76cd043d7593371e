/** A mutant's patch is not type-checked. A patch that crashes must not count as a detected bug. */
export function rethrowCrash(error: unknown): void {
  if (error instanceof TypeError || error instanceof ReferenceError) throw error
}
