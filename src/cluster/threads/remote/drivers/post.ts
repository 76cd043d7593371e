/** POST requests to an API server or to the pool's socket. */
import type { Agent, ClientRequest, IncomingMessage } from 'node:http'
import { type HttpRequest, httpModuleFor, RequestTimeout, sendRequest } from '../../../../base/machine/http-request.js'
import type { WireResponse } from '../../control/wire.js'

export class Poster {
  readonly #options: HttpRequest
  readonly #agent: Agent
  #isClosed = false

  /** `options.path` is a prefix. */
  constructor(options: HttpRequest) {
    const { Agent } = httpModuleFor(options.protocol)
    this.#options = options
    this.#agent = new Agent({ keepAlive: true })
  }

  /** A background request does not keep the process alive. A request is sent again if its idle connection had been closed. */
  async open(path: string, body: string, isBackground = false): Promise<IncomingMessage> {
    let sent: ClientRequest | undefined
    const onRequest = (request: ClientRequest): void => {
      sent = request
      if (isBackground) request.on('socket', (socket) => socket.unref())
    }
    try {
      return await sendRequest({
        ...this.#options,
        method: 'POST',
        path: `${this.#options.path}${path}`,
        agent: this.#agent,
        body,
        onRequest,
      })
    } catch (error) {
      if (!sent?.reusedSocket || this.#isClosed || error instanceof RequestTimeout) throw error
      return this.open(path, body, isBackground)
    }
  }

  async post(path: string, body: string, isBackground = false): Promise<WireResponse> {
    return readResponse(await this.open(path, body, isBackground))
  }

  close(): void {
    this.#isClosed = true
    this.#agent.destroy()
  }
}

export function readResponse(response: IncomingMessage): Promise<WireResponse> {
  return new Promise((resolve, reject) => {
    let text = ''
    response.setEncoding('utf8').on('data', (chunk) => (text += chunk))
    response.on('error', reject).on('end', () => resolve({ status: response.statusCode ?? 500, text }))
  })
}
