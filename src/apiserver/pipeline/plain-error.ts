/** What goes wrong before a request is anybody's to handle: answered with 500 and as plain text, not as a Status, as upstream does. */
export class PlainError extends Error {
  override readonly name = 'PlainError'
}
