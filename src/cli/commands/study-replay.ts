/** `troupe study replay`: replays a link from the study site's cluster, and prints its feed and hash. */
import { setMaxListeners } from 'node:events'
import { CodedError } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import type { Entry } from '../../study/playground/feed.js'
import { parseLink } from '../../study/playground/link.js'
import { openSession } from '../../study/playground/session.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'

/** Exits with 1 if the link has a hash that the replay does not give. */
export async function replay(text: string, { json = false }: { readonly json?: boolean }): Promise<number> {
  if (!/(^|#\/cluster\?)\w+=/.test(text))
    throw new CodedError('InvalidOption', 'Cannot open the link: it is not from "Copy link" on the cluster page. Put it in quotes')
  const link = parseLink(text)
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  const session = await openSession(link, { turn: nextTurn })
  await session.goTo(link.at)
  const { seed, at, hash } = session.link()
  const { feed, simulation } = session.run
  const { events } = simulation.timeline
  const matches = link.hash === undefined ? undefined : link.hash === hash
  const result = { seed, at, events, hash, linkHash: link.hash, matches, ended: session.run.ended(), feed: structuredClone(feed.entries) }
  await session.close()
  const comparison = matches ? ', the same as in the link' : `, but the link has ${link.hash}. Was it made by another version of Troupe?`
  print(result, json, ({ feed, ended }) =>
    [
      ...feed.flatMap(linesOf),
      ...(ended ? [ended] : []),
      `seed ${seed}: ${events} events in ${seconds(at)} s of virtual time, hash ${hash}${matches === undefined ? '' : comparison}`,
    ]
      // A link is someone else's text, and must not control the terminal.
      .map((line) => line.replace(/[\p{Cc}\p{Cf}]/gu, ' ').trimEnd())
      .join('\n'),
  )
  return matches === false ? exitCodes.failed : exitCodes.ok
}

const seconds = (ms: number): string => (ms / 1000).toFixed(3)

function linesOf(entry: Entry): string[] {
  const line = (who: string, what: string): string => `${seconds(entry.at).padStart(7)}  ${who.padEnd(26)}  ${what}`
  if (entry.type === 'write') return [line(entry.actor, `${entry.verb} ${entry.object.kind} ${entry.object.name} ${entry.detail}`)]
  if (entry.type !== 'action') return [line(entry.actor, entry.text)]
  return [line('you', entry.text), ...(entry.output ?? []).flatMap(({ ok, text }) => (ok ? [] : [line('', text)]))]
}
