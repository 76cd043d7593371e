/** The phases in which a pod has ended. */

type TerminalPhase = 'Succeeded' | 'Failed'

export const isTerminalPhase = (phase: unknown): phase is TerminalPhase => phase === 'Succeeded' || phase === 'Failed'

/** Accepts both a Pod and an untyped API object. */
interface PodLike {
  readonly metadata: object
  readonly status?: { readonly phase?: string | undefined } | undefined
}

/** Reports whether the pod has succeeded or failed, so that its containers will not run again. */
export const isPodTerminal = ({ status }: PodLike): boolean => isTerminalPhase(status?.phase)
