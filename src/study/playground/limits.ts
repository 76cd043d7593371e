/** The limits of a playground session. They bound the time that a rewind takes, and what a link can make a browser do. */
export const limits = {
  seedCharacters: 64,
  /** The YAML of one apply. */
  yamlCharacters: 16_000,
  /** The YAML of a check of manifests, which no link holds. */
  checkCharacters: 2_000_000,
  actions: 200,
  /** The encoded actions in a link. */
  linkCharacters: 64_000,
  virtualMs: 15 * 60_000,
  events: 500_000,
  /** Objects that exist at one time, besides those of a new cluster and Events. */
  objects: 300,
} as const
