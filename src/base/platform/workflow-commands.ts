/**
 * Keeps text that Troupe prints from becoming a command to the runner of GitHub Actions. The runner takes two forms from stdout and stderr
 * (ActionCommand.cs in actions/runner): a line that starts with `::` after any white space, and `##[` anywhere in a line.
 *
 * The marker's last character is replaced with its JSON escape, so JSON output keeps its value. A `::stop-commands::` block would not do:
 * the runner reads the two streams in no fixed order, and a killed process could not end its block.
 */

export const isInGitHubActions = (): boolean => process.env['GITHUB_ACTIONS'] === 'true'

/** It is matched against bytes, so any byte outside ASCII counts as white space. An address such as `::1` or `::/0` is no command. */
const markerEnd = /(?<=^[\t\v\f \x80-\xff]*:):(?![\d/])|(?<=##)\[/gm
/** A marker can start in one write and end in the next. */
const markerStartLength = 2

/** Returns a function that escapes the consecutive chunks of one stream. */
function createEscaper(): (chunk: Uint8Array) => Buffer {
  let earlier = ''
  return (chunk) => {
    const start = earlier.length
    const text = earlier + Buffer.from(chunk).toString('latin1')
    const escaped = text.replace(markerEnd, (last, at: number) => (at < start ? last : `\\u00${last.charCodeAt(0).toString(16)}`))
    earlier = escaped.slice(-markerStartLength)
    return Buffer.from(escaped.slice(start), 'latin1')
  }
}

/** For text that a test runner will print. Outside GitHub Actions, it is returned as it is. */
export const withoutWorkflowCommands = (text: string): string =>
  isInGitHubActions() ? createEscaper()(Buffer.from(text)).toString() : text

type Write = (chunk: string | Uint8Array, ...rest: unknown[]) => boolean

let writeUnescaped: Write | undefined

/** Returns the stream's own write(). */
function escapeWrites(stream: NodeJS.WriteStream): Write {
  const write = stream.write.bind(stream) as Write
  const escapeChunk = createEscaper()
  const writeEscaped: Write = (chunk, ...rest) => {
    const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : undefined
    return write(escapeChunk(typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk), ...rest)
  }
  stream.write = writeEscaped
  return write
}

/** In GitHub Actions, escapes all that this process and its threads print from now on. A child that inherits the streams is not affected. */
export function escapeWorkflowCommands(): void {
  if (!isInGitHubActions()) return
  escapeWrites(process.stdout)
  writeUnescaped = escapeWrites(process.stderr)
}

/** Prints Troupe's own commands, each ending in a line feed. They go to stderr, because stdout may have to be JSON. */
export function writeWorkflowCommands(lines: string): void {
  if (writeUnescaped) writeUnescaped(lines)
  else process.stderr.write(lines)
}
