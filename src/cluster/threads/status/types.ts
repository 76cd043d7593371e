/** Something that keeps a cluster or a joined node from working. */
export interface Problem {
  /** The actor's name, or the part that it concerns: `store`, `api`, `data-directory`, `certificates`, `stand-ins` or `node`. */
  readonly actor: string
  /** What is wrong. */
  readonly message: string
}

export interface Status {
  /** 'degraded' while there is any problem. */
  readonly state: 'running' | 'degraded' | 'stopping' | 'stopped'
  /** Causes come before their likely effects. Empty for a healthy cluster. */
  readonly problems: readonly Problem[]
}

/** What fails because of a stop is no problem, even if the stop begins during the check. */
export async function statusOf(lifecycle: Pick<Status, 'state'>, findProblems: () => Promise<Problem[]>): Promise<Status> {
  const problems = lifecycle.state === 'running' ? await findProblems() : []
  if (lifecycle.state !== 'running') return { state: lifecycle.state, problems: [] }
  return { state: problems.length > 0 ? 'degraded' : 'running', problems }
}
