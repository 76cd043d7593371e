/** As in kind, standard output has only the data that scripts read. All messages go to standard error. */

/** The release of kind whose commands are imitated. */
export const kindVersion = '0.32.0'

/** The output of `kind version`. Scripts parse its second word or its first version number, so kind's version comes first. */
export const versionLine = `kind v${kindVersion} Troupe ${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`

export const log = (message: string): void => void process.stderr.write(`${message}\n`)

export const printLines = (lines: readonly string[]): void => void process.stdout.write(lines.map((line) => `${line}\n`).join(''))

/** Quotes a string or a list of strings like Go's %q. */
export const quoted = (value: string | readonly string[]): string =>
  typeof value === 'string' ? JSON.stringify(value) : `[${value.map(quoted).join(' ')}]`
