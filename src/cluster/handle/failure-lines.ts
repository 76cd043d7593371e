/** The refused requests or failed webhook calls of all API servers, as lines of a report. */
import type { KubeObject } from '../../api/meta/object.js'
import type { ApiServerProtocol, FailureGroup, FailureKind } from '../../apiserver/protocol.js'
import { messageOf } from '../../base/errors.js'
import { SecretValues } from '../../checks/secrets.js'
import { secrets } from '../../client/resources.js'
import type { Connection } from './connection.js'
import { listAll } from './list-watch.js'

/** Shorter than the time for a section of the report, so that one silent server does not hide what the others know. */
const serverTimeoutMs = 2_000

/** The latest last. Rejects if there are failures and the Secrets cannot be read, because their values could not be masked. */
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
  if (groups.length === 0) return gaps
  const values = new SecretValues()
  for (const secret of (await listAll(connection, secrets, { signal })).items) values.learn(secret as unknown as KubeObject)
  // A client or a webhook chooses part of the text.
  const lines = groups.map(({ count, text }) => `${count > 1 ? `(x${count}) ` : ''}${values.mask(text).replace(/\p{Cc}+/gu, ' ')}`)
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
