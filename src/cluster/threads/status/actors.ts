/** Problems that the supervisor and the actors themselves know of. */
import type { TreeNode } from '../../../kernel/supervision/supervisor.js'
import { type ActorInfo, isUp } from '../handle/actor-info.js'
import type { ActorCrash } from '../handle/crashes.js'
import type { Problem } from './types.js'

/** An actor that is up between its crashes is in a crash loop after this many in the window, until it has run for `quietMs`. */
const crashLoop = { count: 3, windowMs: 60_000, quietMs: 10_000 }

export function actorProblems(actors: readonly ActorInfo[], tree: TreeNode, crashes: readonly ActorCrash[], now: number): Problem[] {
  const failures = actors.flatMap((actor) => {
    const message = failureOf(actor) ?? crashLoopOf(actor.name, crashes, now)
    return message ? [{ actor: actor.name, message }] : []
  })
  const reported = actors.flatMap(({ name, problems = [] }) => problems.map((message) => ({ actor: name, message })))
  return [...failures, ...degradedSupervisors(tree), ...reported]
}

/** An actor that was stopped on purpose, or is starting for the first time, has not failed. */
function failureOf({ state, degraded, lastExit = 'shutdown' }: ActorInfo): string | undefined {
  if (degraded) return `It failed too often, and is retried with a growing delay: ${degraded.reason}`
  if (isUp(state) || state === 'stopped' || state === 'stopping' || lastExit.startsWith('shutdown')) return undefined
  return `${state === 'failed' ? 'It is down' : 'It is restarting'}. Last exit: ${lastExit}`
}

function crashLoopOf(name: string, crashes: readonly ActorCrash[], now: number): string | undefined {
  const recent = crashes.filter(({ actor, type, at }) => actor === name && type !== 'status-refused' && now - at < crashLoop.windowMs)
  const last = recent.at(-1)
  if (!last || recent.length < crashLoop.count || now - last.at > crashLoop.quietMs) return undefined
  return `It crashed ${recent.length} times in the last minute: ${last.message}`
}

function degradedSupervisors({ type, name, degraded, children }: TreeNode): Problem[] {
  const own =
    type === 'supervisor' && degraded
      ? [{ actor: name, message: `Its actors failed too often, and are retried with a growing delay: ${degraded.reason}` }]
      : []
  return [...own, ...children.flatMap(degradedSupervisors)]
}
