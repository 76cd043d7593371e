/** The configuration of the actor that forwards store calls to an external etcd. */
import type { LinkTarget } from './link.js'

export interface StoreProxyConfig extends LinkTarget {
  /** Before every key. Default ''. */
  readonly prefix?: string
}
