/** The refused requests or failed webhook calls of all API servers, as lines of a report. */

import { messageOf } from '../../../base/errors.js'
import type { ApiServerProtocol, FailureGroup, FailureKind } from '../../../kubernetes/apiserver/protocol.js'
import type { Connection } from './connection.js'

/** Shorter than the time limit of a report's section, so that one unresponsive server does not hide the failures of the others. */
const serverTimeoutMs = 2_000

/** Returns one line for each distinct failure, the latest last, and then one for each server that could not be read. */
export async function failureLines(
  connection: Connection,
  servers: readonly string[],
  kind: FailureKind,
  signal: AbortSignal,
): Promise<string[]> {
  const gaps: string[] = []
  const read = (server: string): Promise<readonly FailureGroup[]> =>
    connection.context
      .actor<ApiServerProtocol>(server)
      .call('recentFailures', { kind }, { signal, timeoutMs: serverTimeoutMs })
      .catch((error: unknown) => {
        gaps.push(`Cannot read those of ${server}: ${messageOf(error)}`)
        return []
      })
  const groups = merge((await Promise.all(servers.map(read))).flat())
  const lines = groups.map(({ count, text }) => `${count > 1 ? `(x${count}) ` : ''}${text}`)
  return [...lines, ...gaps]
}

function merge(groups: FailureGroup[]): FailureGroup[] {
  const byKey = new Map<string, FailureGroup>()
  for (const group of groups.sort((a, b) => a.at - b.at)) {
    const earlier = byKey.get(group.key)?.count ?? 0
    byKey.delete(group.key)
    byKey.set(group.key, { ...group, count: earlier + group.count })
  }
  return [...byKey.values()]
}
