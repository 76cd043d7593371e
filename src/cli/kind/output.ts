/** As in kind, standard output has only the data that scripts read. All messages go to standard error. */

/** The release of kind whose commands these are. */
export const kindVersion = '0.32.0'

/** Scripts take the second word, or the first version number. */
export const versionLine = `kind v${kindVersion} Troupe ${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`

export const log = (message: string): void => void process.stderr.write(`${message}\n`)

export const printLines = (lines: readonly string[]): void => void process.stdout.write(lines.map((line) => `${line}\n`).join(''))

/** Go's %q. */
export const quoted = (value: string | readonly string[]): string =>
  typeof value === 'string' ? JSON.stringify(value) : `[${value.map(quoted).join(' ')}]`
