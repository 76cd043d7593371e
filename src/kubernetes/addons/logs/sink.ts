/** The port to a server that receives exported logs. */

export interface SinkConfig {
  readonly type: 'opensearch' | 'elasticsearch'
  readonly url: string
  readonly index: string
  readonly caFile?: string
  readonly authorizationFile?: string
}

export interface LogDocument {
  readonly id: string
  readonly body: object
}

export interface LogSink {
  /**
   * Stores the documents whose ids are new. Resolves with the reason for each one that the server will never accept, and rejects if
   * the write must be repeated.
   */
  write(documents: readonly LogDocument[]): Promise<readonly string[]>
  close(): Promise<void>
}
