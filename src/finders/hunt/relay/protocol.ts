import type { Protocol } from '../../../kernel/protocol.js'
import type { ApiServerProtocol } from '../../../kubernetes/apiserver/protocol.js'

export interface ExternalProtocol extends Protocol {
  casts: {
    /** A process of this incarnation has started. `replica` counts from 0. */
    started: { readonly pid: number; readonly replica: number }
    output: { readonly lines: readonly string[] }
  }
  /** One API request of the process, of any verb. */
  streams: ApiServerProtocol['streams']
}
