/** Read-only APIs that add-on actors serve. The API server authenticates and authorizes each request first. */

import type { Protocol } from '../../../kernel/protocol.js'
import type { ApiResource } from '../../api/discovery/documents.js'

export interface AddonApi {
  readonly actor: string
  readonly group: string
  readonly version: string
  readonly resources: readonly ApiResource[]
}

/** An empty string stands for an absent value. */
export interface AddonApiRequest {
  readonly version: string
  readonly resource: string
  readonly namespace: string
  readonly name: string
  readonly labelSelector: string
  readonly fieldSelector: string
  /** Whether the client asked for a meta.k8s.io/v1 Table. */
  readonly asTable: boolean
}

export interface AddonApiProtocol extends Protocol {
  streams: {
    /** A get or a list. The items are consecutive pieces of a JSON body, each with the HTTP status. */
    read: { params: AddonApiRequest; down: { readonly status: number; readonly bytes: Uint8Array }; up: never }
  }
}
