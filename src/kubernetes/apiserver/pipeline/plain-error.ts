/** A failure before the request reaches a handler. As in upstream, the response is a plain-text 500 and not a Status. */
export class PlainError extends Error {
  override readonly name = 'PlainError'
}
