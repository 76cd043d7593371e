/** Headers that a proxy does not forward: hop-by-hop headers and those addressed to the proxy itself. */
export const unforwardedHeaders: ReadonlySet<string> = new Set([
  'authorization',
  'connection',
  'host',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
])
