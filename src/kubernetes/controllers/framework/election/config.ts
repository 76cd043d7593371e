/** The elector's configuration. */

export interface ElectorConfig {
  /** This host's holderIdentity. */
  readonly identity: string
}
