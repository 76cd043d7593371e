import type { ApiServerProtocol } from '../../apiserver/protocol.js'
import type { Protocol } from '../../kernel/protocol.js'

export interface ExternalProtocol extends Protocol {
  casts: {
    /** The process of this incarnation has started. */
    started: { readonly pid: number }
    output: { readonly lines: readonly string[] }
  }
  /** One API request of the process, of any verb. */
  streams: ApiServerProtocol['streams']
}
