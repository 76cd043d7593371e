/** A sequential specification, against which linearizable.ts checks a concurrent history. The models are in models/. */

export interface Step<State, Output> {
  /** Must be the same object as before if nothing changed. */
  readonly state: State
  readonly output: Output
}

export interface Model<State, Input, Output> {
  readonly name: string
  /** The state before the first operation. */
  readonly initial: State
  /**
   * Applies one operation. It must not mutate `state`, and must accept any operation in any state. `seen` is the observed response, if
   * there was one, for the values that the system is free to choose.
   */
  apply(state: State, input: Input, seen?: Output): Step<State, Output>
  /** Reports whether an observed response matches the model's. */
  accepts(expected: Output, seen: Output): boolean
  /** Rules out state transitions, using knowledge from outside the responses. By default all are permitted. */
  permits?(before: State, after: State): boolean
  /** Reports whether an operation with this response is read-only in every state that can produce the response. */
  changesNothing(input: Input, output: Output): boolean
  /** Must be equal for equal states. States with equal keys count as equal, unless `equal` returns false. */
  key(state: State): string | number
  equal?(a: State, b: State): boolean
  /** Assigns an operation to an independent partition, which is checked separately (P-compositionality). Default: one partition. */
  partition?(input: Input): string
  /** The `describe` methods format counterexamples. */
  describeState?(state: State): string
  describe(input: Input): string
  describeOutput?(output: Output): string
}
