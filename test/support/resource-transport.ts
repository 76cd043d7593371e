/** A client transport that calls the resource handlers directly, as the handler chain would, and encodes responses as JSON. */
import { ApiError } from '../../src/kubernetes/api/meta/status.js'
import type { HandlerResult, Sender, ServedEvent } from '../../src/kubernetes/apiserver/pipeline/request.js'
import type { ApiRequest, ApiResponse, Transport } from '../../src/kubernetes/client/transport.js'
import type { ResourceHarness } from './resource-harness.js'

const encoder = new TextEncoder()

export const jsonResponse = (status: number, text: string): ApiResponse => ({ status, headers: {}, body: encoder.encode(text) })

/** `documentAt` returns the document for a path that is not a resource, such as a discovery path. For a resource it returns undefined. */
export function transportTo(
  harness: Pick<ResourceHarness, 'resources' | 'call'>,
  sender: Sender,
  documentAt: (request: ApiRequest) => unknown,
): Transport {
  const answerTo = ({ method, path, body, headers = {} }: ApiRequest, signal: AbortSignal | undefined): Promise<HandlerResult> =>
    harness.resources.handler({ ...harness.call(method, path, body, { headers, ...(signal ? { signal } : {}) }), sender })
  return {
    async request(request, { signal } = {}) {
      const document = documentAt(request)
      if (document) return jsonResponse(200, JSON.stringify(document))
      try {
        const answer = await answerTo(request, signal)
        if (answer.type === 'object') return jsonResponse(answer.code, answer.served.json())
        if (answer.type === 'status') return jsonResponse(answer.status.code ?? 200, JSON.stringify(answer.status))
        if (answer.type !== 'list') throw new Error(`unexpected answer: ${answer.type}`)
        return jsonResponse(
          200,
          `{"metadata":${JSON.stringify(answer.metadata)},"items":[${answer.items.map((item) => item.json()).join()}]}`,
        )
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return jsonResponse(error.status.code ?? 500, JSON.stringify(error.status))
      }
    },
    async open(request, { signal } = {}) {
      const answer = await answerTo(request, signal)
      if (answer.type !== 'watch') throw new Error(`no watch: ${answer.type}`)
      return { status: 200, headers: {}, chunks: lines(answer.events) }
    },
  }
  async function* lines(events: AsyncIterable<readonly ServedEvent[]>): AsyncGenerator<Uint8Array> {
    for await (const batch of events)
      for (const { type, served } of batch) yield encoder.encode(`{"type":"${type}","object":${served.json()}}\n`)
  }
}
