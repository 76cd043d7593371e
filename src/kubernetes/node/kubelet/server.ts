/** Serves the kubelet API over HTTPS, for API servers in other processes and for monitoring agents. */

import { CodedError, messageOf } from '../../../base/errors.js'
import type { Instance } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import { ownStreams } from '../../../kernel/own-streams.js'
import { ApiError } from '../../api/meta/status.js'
import { createClient } from '../../client/client.js'
import type { Transport } from '../../client/transport.js'
import type { CreateHeaderCompression, HttpRequest, HttpResponse, Listening } from '../../http/listener.js'
import { kubeletError } from '../../kubelet-api/backend.js'
import type { KubeletApiProtocol, KubeletResponse, StreamTarget } from '../../kubelet-api/protocol.js'
import type { RelayedRequest, Upgrade, Upgraded } from '../../kubelet-api/relay.js'
import type { KubeletConfig, KubeletServerConfig } from './config.js'
import type { KubeletProtocol } from './protocol.js'
import { createAccessCheck } from './server-auth.js'
import type { StreamingUrl } from './streams.js'

interface StreamingPorts {
  readonly compression: CreateHeaderCompression
  /** Sends a handshake to the container runtime's streaming server. */
  upgrade(url: string, request: RelayedRequest): Promise<Upgraded>
}

/** Rejects with 'ListenFailed' or 'FileUnusable'. */
export type Listen = (
  config: KubeletServerConfig,
  context: Context,
  serve: (incoming: HttpRequest, ports: StreamingPorts) => Promise<HttpResponse>,
) => Promise<Listening>

export type KubeletInstance = Instance<KubeletProtocol> & {
  readonly streamingUrl: StreamingUrl | undefined
  readonly calls: { http(params: { path: string }): Promise<KubeletResponse> }
}

interface ServerParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly transport: Transport
  readonly listen: Listen | undefined
}

/** The API server adds it to the text of a 500. */
const internalErrorPrefix = /^Internal error occurred: /
const drainMs = 1_000

/** Listens if the configuration asks for it, and then starts the kubelet with the bound port. */
export async function withServer(
  { context, config, transport, listen }: ServerParts,
  start: (config: KubeletConfig) => KubeletInstance,
): Promise<Instance<KubeletProtocol>> {
  if (!config.server) return start(config)
  if (!listen) throw new CodedError('NoSuchPort', 'Cannot serve the kubelet API without a network')
  const { serveKubeletApi, textResponse } = await import('../../kubelet-api/routes.js')
  const { clock, log, resets } = context
  const checkAccess = createAccessCheck({
    client: createClient({ transport, clock, userAgent: 'kubelet' }),
    clock,
    log,
    resets,
    node: config.node,
    gates: config,
  })
  const get = (path: string): Promise<KubeletResponse> => instance.calls.http({ path })
  const listening = await listen(config.server, context, async (incoming, { compression, upgrade }) => {
    try {
      await checkAccess(incoming)
      const streamingServer = instance.streamingUrl && streamingServerOf(instance.streamingUrl, upgrade)
      return await serveKubeletApi({ kubelet, get, clock, compression, streamingServer }, incoming.url, incoming)
    } catch (error) {
      return textResponse(error instanceof ApiError ? (error.status.code ?? 500) : 500, messageOf(error).replace(internalErrorPrefix, ''))
    }
  })
  const instance: KubeletInstance = start({ ...config, server: { ...config.server, port: listening.port } })
  const kubelet = ownStreams<KubeletApiProtocol>(context.self, instance)
  return {
    ...instance,
    async terminate(...parameters) {
      await Promise.all([listening.close(drainMs), instance.terminate?.(...parameters)])
    },
  }
}

function streamingServerOf(urlOf: StreamingUrl, upgrade: StreamingPorts['upgrade']): (target: StreamTarget) => Upgrade {
  return (target) => async (request) => {
    try {
      return await upgrade(await urlOf(target), request)
    } catch (error) {
      throw error instanceof ApiError ? error : kubeletError(error)
    }
  }
}
