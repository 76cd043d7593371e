/** Thrown when the configuration of a container cannot be resolved; the message is shown to users. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}
