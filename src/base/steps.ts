/** A long computation that yields between its steps, so that its caller can let other work run there. */
export type Steps<T> = Generator<void, T, void>

/** Runs all steps at once. */
export function allSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}
