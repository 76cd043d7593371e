/** Decodes string and bytes literals (cel-go's parser/unescape.go). */

const controlChars: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }
const sequence = /\\(?:[xX]([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-3][0-7]{2})|(.))/gu

/** Returns the value of a string literal, or `{ error }`. */
export function unescapeString(token: string): string | { readonly error: string } {
  const { body, isRaw } = bodyOf(token)
  if (isRaw || !body.includes('\\')) return body
  let error: string | undefined
  const text = body.replace(sequence, (_all, hex, short, long, octal, char) => {
    if (char !== undefined) return controlChars[char] ?? char
    const code = octal === undefined ? Number.parseInt(hex ?? short ?? long, 16) : Number.parseInt(octal, 8)
    if (code <= 0x10ffff && (code < 0xd800 || code > 0xdfff)) return String.fromCodePoint(code)
    error = 'invalid unicode code point'
    return ''
  })
  return error === undefined ? text : { error }
}

/** Returns the value of a bytes literal. Hex and octal escapes are single bytes, and other text is encoded as UTF-8. */
export function unescapeBytes(token: string): Uint8Array | { readonly error: string } {
  const { body, isRaw } = bodyOf(token.slice(1))
  if (isRaw) return new TextEncoder().encode(body)
  if (/(?<!\\)(?:\\\\)*\\[uU]/.test(body)) return { error: 'unable to unescape string' }
  const bytes: number[] = []
  let at = 0
  const encoder = new TextEncoder()
  for (const found of body.matchAll(sequence)) {
    const [all, hex, , , octal, char] = found
    bytes.push(...encoder.encode(body.slice(at, found.index)))
    if (char !== undefined) bytes.push(...encoder.encode(controlChars[char] ?? char))
    else bytes.push(octal === undefined ? Number.parseInt(hex ?? '', 16) : Number.parseInt(octal, 8))
    at = found.index + all.length
  }
  bytes.push(...encoder.encode(body.slice(at)))
  return Uint8Array.from(bytes)
}

function bodyOf(token: string): { readonly body: string; readonly isRaw: boolean } {
  const text = token.replaceAll(/\r\n?/g, '\n')
  const isRaw = /^[rR]/.test(text)
  const quoted = isRaw ? text.slice(1) : text
  const quotes = quoted.length >= 6 && /^("""|''')/.test(quoted) ? 3 : 1
  return { body: quoted.slice(quotes, -quotes), isRaw }
}
