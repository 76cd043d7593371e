/** What the user's own clients watch and have last requested, as lines of a report. */
import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import type { Address } from '../../../kernel/address.js'
import { formatGroupResource } from '../../../kubernetes/api/meta/status.js'
import type { ApiServerProtocol, ClientActivity } from '../../../kubernetes/apiserver/protocol.js'
import { customResourceDefinitions } from '../../../kubernetes/client/resources.js'
import { type Connection, unlessMissing } from './connection.js'
import type { Unstructured } from './kinds.js'

const requestsMax = 5

const apiServers = ({ context }: Connection): Address[] => context.running().filter(({ role }) => role === 'apiserver')

/** Rejects if an API server does not respond, because a client may use only that one. */
export async function readClients(connection: Connection, signal: AbortSignal): Promise<ClientActivity[]> {
  const { context } = connection
  const servers = apiServers(connection)
  if (servers.length === 0) throw new CodedError('NotRunning', 'no API server is running')
  const lists = await Promise.all(servers.map(({ name }) => context.actor<ApiServerProtocol>(name).call('recentClients', {}, { signal })))
  return [...grouped(lists.flat(), ({ name }) => name)].map(([name, parts]) => ({
    name,
    watches: parts.flatMap(({ watches }) => watches),
    requests: parts.flatMap(({ requests }) => requests).sort((a, b) => a.at - b.at),
  }))
}

export function clientLines(clients: readonly ClientActivity[]): string[] {
  return clients.flatMap(({ name, watches, requests }) => {
    const watched = [...new Set(watches.map(({ resource, scope }) => resource + scope))]
    const last = requests.slice(-requestsMax).map(({ text, code }) => `${text}: ${code || 'no response'}`)
    return [`${name} watches ${watched.join('; ') || 'nothing'}`, ...(last.length > 0 ? [`${name} last sent ${last.join('; ')}`] : [])]
  })
}

/** A line if the object is a custom resource that no client watches. Troupe's controllers act on the other kinds. */
export async function unwatchedLines(
  connection: Connection,
  object: Unstructured,
  clients: readonly ClientActivity[],
  signal: AbortSignal,
): Promise<string[]> {
  const { resource } = await connection.mapper.target(object, undefined, signal)
  const name = formatGroupResource(resource)
  if (!resource.group.includes('.') || clients.some(({ watches }) => watches.some((watch) => watch.resource === name))) return []
  const isCustom = await connection.client.get(customResourceDefinitions, name, { signal }).catch(unlessMissing)
  const hasRestarted = apiServers(connection).some(({ incarnation }) => incarnation > 1)
  return isCustom ? [`No client watches ${name}${hasRestarted ? ", or it has not reconnected since the API server's restart" : ''}`] : []
}
