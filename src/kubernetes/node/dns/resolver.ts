/** Answers queries by the current configuration. */
import type { ConfigMapData } from './corefile/files.js'
import { type Backends, decoded, type Handler, normalize, type Reply, type Request, zoneOf } from './corefile/plugin.js'
import { compileCorefile, type Notice } from './corefile/servers.js'
import { type HostAddresses, ingressNames, type MachineSource, machineNames } from './machine-names.js'
import { emptyResponse, type Question } from './message.js'
import type { Query } from './sockets.js'

export interface Resolver {
  readonly notices: readonly Notice[]
  answer(query: Query): Promise<Reply>
  /** The most specific zone with a server block that holds the name. */
  zoneOf(question: Question): string | undefined
}

/** The lookups that one query may cause, through CNAMEs and through forwarding to this server. It ends loops. */
const lookupsMax = 8

export function createResolver(data: ConfigMapData, backends: Backends, machines: MachineSource, host?: HostAddresses): Resolver {
  const { handler: servers, notices, zones } = compileCorefile(data, backends, machineNames(machines, host))
  const ingress = ingressNames(machines, backends.domain, backends.isIsolated)
  const handler: Handler = async (request) => ingress(request, servers)
  return {
    notices,
    zoneOf: ({ name }) => zoneOf(normalize(name), zones),
    answer(query) {
      let lookups = 0
      const request: Request = {
        question: query.question,
        query,
        resolve: async (question) => (++lookups > lookupsMax ? emptyResponse('SERVFAIL') : decoded(handler, request, question)),
      }
      return handler(request)
    },
  }
}
