/**
 * The Transport port connects a client to a Kubernetes API. The cluster's own components use actor messages, and others use HTTPS. The
 * client works the same over both.
 */
import type { ApiRequest, ApiResponse } from '../apiserver/protocol.js'

export type { ApiRequest, ApiResponse } from '../apiserver/protocol.js'

export interface Transport {
  /**
   * Sends a request and resolves with the complete response, whatever its HTTP status. Rejects with a CodedError if there is no response.
   * isOutcomeUnknown() in kernel/protocol.ts then says whether the request may have taken effect.
   */
  request(request: ApiRequest, options?: { readonly signal?: AbortSignal; readonly timeoutMs?: number }): Promise<ApiResponse>
  /**
   * Sends a request with a streaming response, such as a watch or a log, and resolves with its headers. `chunks` ends with the response,
   * and throws a CodedError if the connection breaks. Over a network, `silenceMsMax` limits the wait for the headers, and ends `chunks`
   * when nothing has arrived for that long. Use it only for streams that the reader can resume.
   */
  open(
    request: ApiRequest,
    options?: { readonly signal?: AbortSignal; readonly silenceMsMax?: number },
  ): Promise<{ readonly status: number; readonly headers: Readonly<Record<string, string>>; readonly chunks: AsyncIterable<Uint8Array> }>
}
