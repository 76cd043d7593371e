/** The ResponseWriter interface shared by HTTP/1.1 and HTTP/2, and its node:http implementation. */
import type { ServerResponse } from 'node:http'

export type Headers = Readonly<Record<string, string | readonly string[]>>

export interface ResponseWriter {
  /** Whether the client has disconnected. */
  readonly isGone: boolean
  /** Sends a complete response. */
  whole(status: number, headers: Headers, body: string | Uint8Array): void
  /** Sends the head of a streamed response immediately. */
  begin(status: number, headers: Headers): void
  /** Sends a chunk. If the buffer is full, returns a promise that resolves when it drains. */
  write(chunk: string | Uint8Array): Promise<void> | undefined
  finish(): void
  /** Aborts the response, so that the client sees that it is incomplete. */
  cut(): void
}

/** A byte body of at least this size is written separately from the head, because a combined write would copy it. */
const separateWriteBytes = 16 * 1024

export function http1Writer(response: ServerResponse): ResponseWriter {
  return {
    get isGone() {
      return response.destroyed
    },
    /** A string body is passed through, so that a short one goes out in one write with the head. */
    whole(status, headers, body) {
      response.writeHead(status, headers as Record<string, string>)
      // A warning may hold UTF-8 bytes, which Node would encode again if it sent the head as text.
      if (headers['warning']) {
        response.end(Buffer.from(body))
        return
      }
      if (typeof body !== 'string' && body.length >= separateWriteBytes) response.flushHeaders()
      response.end(body)
    },
    begin(status, headers) {
      response.writeHead(status, headers as Record<string, string>)
      response.flushHeaders()
    },
    write: (chunk) => (response.write(chunk) ? undefined : new Promise((resolve) => response.once('drain', resolve))),
    finish: () => void response.end(),
    cut: () => void response.destroy(),
  }
}
