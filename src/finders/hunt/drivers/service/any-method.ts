/**
 * Node's HTTP parser refuses a method that it does not know, such as Vault's LIST, although any token can be one. This connection shows the
 * parser POST in its place, and keeps the real method.
 */

import { type IncomingMessage, METHODS } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

const methodLengthMax = 64
const token = `[\\w!#$%&'*+.^\`|~-]{1,${methodLengthMax}}`
const partOfMethod = new RegExp(`^${token} ?$`)
const methodAndPath = new RegExp(`^(${token}) /`)

/** Call it for each request, as soon as the server has parsed its headers. */
export const restoreMethod = (request: IncomingMessage): void => (request.socket as Duplex as AnyMethodConnection).restore(request)

export class AnyMethodConnection extends Duplex {
  /** The method of the next request, if the parser was shown another. */
  #method: string | undefined
  #latest: IncomingMessage | undefined
  readonly #socket: Socket
  /** The start of a request whose method has not fully arrived. Undefined once it has. */
  #start: Buffer | undefined = Buffer.alloc(0)

  constructor(socket: Socket) {
    super()
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    socket.on('end', () => this.push(null))
    socket.on('error', () => {}).on('close', () => this.destroy())
  }

  restore(request: IncomingMessage): void {
    request.method = this.#method ?? request.method
    this.#method = undefined
    this.#latest = request
    // The bytes after a request start the next one, unless the client has already sent that without waiting for the response.
    request.once('end', () => {
      if (this.#latest === request) this.#start = Buffer.alloc(0)
    })
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#start ? this.#replaceMethod(Buffer.concat([this.#start, chunk])) : chunk
    if (bytes && !this.push(bytes)) this.#socket.pause()
  }

  /** Returns undefined if more bytes are needed. */
  #replaceMethod(start: Buffer): Buffer | undefined {
    const text = start.toString('latin1', 0, methodLengthMax + 2)
    this.#start = partOfMethod.test(text) ? start : undefined
    if (this.#start) return undefined
    const [, method] = methodAndPath.exec(text) ?? []
    if (method === undefined || METHODS.includes(method)) return start
    this.#method = method
    return Buffer.concat([Buffer.from('POST'), start.subarray(method.length)])
  }

  override _read(): void {
    this.#socket.resume()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#socket.write(chunk, done)
  }

  override _final(done: () => void): void {
    this.#socket.end(() => this.destroy())
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy()
    done(error)
  }
}
