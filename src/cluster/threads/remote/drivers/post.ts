/** POST requests to an API server or to the pool's socket. */
import type { Agent, IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { WireResponse } from '../../control/wire.js'

export class Poster {
  readonly #options: RequestOptions
  readonly #agent: Agent
  readonly #request: typeof import('node:http').request
  #isClosed = false

  /** `options.path` is a prefix. */
  constructor(options: RequestOptions) {
    // An import of node:http would also load fetch, and one of node:https would load TLS for every test file.
    const http = options.protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http')
    this.#options = options
    this.#request = http.request
    this.#agent = new http.Agent({ keepAlive: true })
  }

  /** A background request does not keep the process alive. A request is sent again if its idle connection had been closed. */
  open(path: string, body: string, isBackground = false): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      let hasResponse = false
      const request = this.#request({ ...this.#options, method: 'POST', path: `${this.#options.path}${path}`, agent: this.#agent })
      request.on('response', (response) => {
        hasResponse = true
        resolve(response)
      })
      if (isBackground) request.on('socket', (socket) => socket.unref())
      request.on('error', (error) =>
        request.reusedSocket && !hasResponse && !this.#isClosed ? resolve(this.open(path, body, isBackground)) : reject(error),
      )
      request.end(body)
    })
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
