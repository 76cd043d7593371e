/** Files read by `valueFrom.fileKeyRef` (KEP-3721): comments, and `NAME='value'` assignments whose values may span lines. */

/** The value of the first assignment to `key`, or '' if there is none. Throws on invalid syntax before it, without quoting the file. */
export function envFileValue(content: string, key: string): string {
  const text = content.replaceAll('\r\n', '\n')
  // As in a shell, a blank after '=' makes the value empty.
  const statement = /[ \t]*(?:#[^\n]*|([^\s=#](?:[^=\n]*[^\s=])?)=(?:[ \t][^\n]*|'([^']*)'[ \t]*(?:#[^\n]*)?))?(?:\n|$)/y
  while (statement.lastIndex < text.length) {
    const start = statement.lastIndex
    const match = statement.exec(text)
    if (!match) throw new Error(`line ${text.slice(0, start).split('\n').length} is not of the form NAME='value'`)
    if (match[1] === key) return match[2] ?? ''
  }
  return ''
}
