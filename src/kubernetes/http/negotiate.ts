/** Parses the protocol lists in upgrade requests. */

/** The offered WebSocket subprotocols in the client's order, except the one that carries a bearer token. */
export function offeredProtocols(headers: Readonly<Record<string, string>>): string[] {
  return splitList(headers['sec-websocket-protocol']).filter((one) => !one.startsWith('base64url.bearer.authorization.k8s.io.'))
}

/** Splits a comma-separated or repeated header. */
export function splitList(value: string | undefined): string[] {
  return (value ?? '')
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '')
}
