/** Where the reply to a request is written, whichever HTTP it came by, and how a response of node:http is one. */
import type { ServerResponse } from 'node:http'

export type Headers = Readonly<Record<string, string | readonly string[]>>

export interface Outlet {
  /** Nobody is there any more. */
  readonly isGone: boolean
  /** A reply whose length is known. */
  whole(status: number, headers: Headers, body: string | Uint8Array): void
  /** The head of a reply that comes in pieces, which leaves at once. */
  begin(status: number, headers: Headers): void
  /** A piece. What it returns resolves when there is room for the next; undefined: there is already. */
  write(chunk: string | Uint8Array): Promise<void> | undefined
  finish(): void
  /** Breaks off: the client sees that the reply is not whole. */
  cut(): void
}

/** Bytes from this many on leave after the head: in one write with it they would be copied first. */
const aloneFromBytes = 16 * 1024

export function outletOf(response: ServerResponse): Outlet {
  return {
    get isGone() {
      return response.destroyed
    },
    /** Text is handed on as it is: a short one then leaves in one write with the head. */
    whole(status, headers, body) {
      response.writeHead(status, headers as Record<string, string>)
      if (typeof body !== 'string' && body.length >= aloneFromBytes) response.flushHeaders()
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
