/** Replaces ws's `autoPong`, which queues without limit for a peer that does not read. */

/** The part of ws's WebSocket that is used here. */
interface Pinged {
  on(event: 'ping', listener: (data: Uint8Array) => void): unknown
  pong(data: Uint8Array, mask: undefined, sent: () => void): void
}

const unsentPongsMax = 64

/** Beyond the limit, only the latest ping gets a response, as RFC 6455 section 5.5.3 allows. */
export function respondToPings(websocket: Pinged): void {
  let unsent = 0
  let skipped: Uint8Array | undefined
  const respond = (data: Uint8Array): void => {
    skipped = unsent >= unsentPongsMax ? data : undefined
    if (skipped) return
    unsent++
    websocket.pong(data, undefined, () => {
      unsent--
      if (skipped) respond(skipped)
    })
  }
  websocket.on('ping', respond)
}
