/** The two ways to read a container's log: from a local kubelet, and through the API. */
import { pathOf, pods } from '../../../kubernetes/client/resources.js'
import type { Transport } from '../../../kubernetes/client/transport.js'

export interface LogRequest {
  readonly namespace: string
  readonly pod: string
  readonly uid: string
  readonly container: string
  readonly follow: boolean
  readonly previous: boolean
  readonly tailLines: number
}

/** Reads logs, with timestamps, on a route that no fault of the API or of messages affects. */
export interface LocalLogs {
  /** Whether this node's kubelet is one of the cluster's actors. */
  has(node: string): boolean
  read(node: string, request: LogRequest, signal: AbortSignal): AsyncIterable<Uint8Array>
}

export async function* readThroughApi(transport: Transport, request: LogRequest, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const { namespace, pod, container, follow, previous, tailLines } = request
  const query = `container=${container}&timestamps=true&tailLines=${tailLines}&previous=${previous}&follow=${follow}`
  const { status, chunks } = await transport.open({ method: 'GET', path: `${pathOf(pods, namespace, pod, 'log')}?${query}` }, { signal })
  // The body of an error is read too, which ends the request.
  for await (const chunk of chunks) if (status === 200) yield chunk
  // A pod without a node has no log, and gets 204.
  if (status !== 200 && status !== 204) throw new Error(`status ${status}`)
}
