/** Connection limits, with kube-apiserver's values (apiserver/pkg/server/secure_serving.go). */
export const httpLimits = {
  headerBytesMax: 1024 * 1024,
  /** Go limits only the bytes, and HTTP/2 counts at least 32 for each field. */
  headerFieldsMax: (1024 * 1024) / 32,
  /** For the TLS handshake, and for the headers of an HTTP/1.1 request. */
  readHeaderTimeoutMs: 32_000,
  idleTimeoutMs: 90_000,
  streamsMaxDefault: 100,
  /** The flow-control window of one HTTP/2 request, and the largest frame. */
  streamWindowBytes: 256 * 1024,
} as const
