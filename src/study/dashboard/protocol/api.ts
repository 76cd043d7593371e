/** The shape of the messages between the page and the server. Each view declares its own Api. All values are JSON. */
import type { WireError } from '../../../base/errors.js'

export interface Api {
  /** POST /api/GROUP/NAME */
  calls: Record<string, { params: object; result: unknown }>
  /** A WebSocket at /api/GROUP/NAME. The page sends `params` first, then any `input`. */
  streams: Record<string, { params: object; item: unknown; input?: unknown }>
}

export type NoParams = Record<string, never>

export type StreamFrame<Item> = { readonly item: Item } | { readonly error: WireError } | { readonly end: true }

/** A page cannot set headers on a WebSocket, so it offers two subprotocols: this one and the token. */
export const subprotocol = 'troupe-dashboard'
