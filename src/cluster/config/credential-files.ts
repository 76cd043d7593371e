/** Parses credential files: the CSV of static tokens, and PEM keys and certificates. */

import { CodedError, messageOf } from '../../base/errors.js'
import { certificateOf } from '../../base/pki/parse/certificate.js'
import { pemBlocks } from '../../base/pki/pem.js'
import type { StaticToken } from '../../kubernetes/apiserver/authn/protocol.js'
import { fileError } from '../../kubernetes/flags/document.js'

/** Each line is token,user,uid[,"group1,group2"] (apiserver/pkg/authentication/token/tokenfile). Throws 'FileUnusable'. */
export function readTokenFile(file: string, text: string): StaticToken[] {
  const tokens: StaticToken[] = []
  for (const [i, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue
    const cells = splitCsv(line)
    const invalid = (problem: string) => fileError(file, `line ${i + 1}: ${problem}`)
    if (!cells) throw invalid('a quote is not closed')
    if (cells.length < 3) throw invalid(`token file must have at least 3 columns (token, user name, user uid), found ${cells.length}`)
    const [token = '', name = '', uid = '', groups = ''] = cells
    if (token === '') throw invalid('the token is empty')
    if (tokens.some((one) => one.token === token)) throw invalid('duplicate token')
    tokens.push({ token, user: { name, ...(uid === '' ? {} : { uid }), groups: groups.split(',').filter((group) => group !== '') } })
  }
  return tokens
}

/** The cells of one line (RFC 4180, without line breaks in quotes); undefined when a quote is not closed. */
function splitCsv(line: string): string[] | undefined {
  const cells: string[] = []
  let rest = line
  for (;;) {
    const quoted = /^\s*"((?:[^"]|"")*)"\s*(,|$)/.exec(rest)
    const plain = quoted ? undefined : /^([^",]*)(,|$)/.exec(rest)
    const found = quoted ?? plain
    if (!found) return undefined
    cells.push(quoted ? (found[1] ?? '').replaceAll('""', '"') : (found[1] ?? '').trim())
    rest = rest.slice(found[0].length)
    if (found[2] === '') return cells
  }
}

/** Returns `text` if it has a PEM block of this kind. Throws 'FileUnusable'. */
export function checkPem(flag: string, path: string, text: string, label: 'CERTIFICATE' | 'KEY'): string {
  if (new RegExp(`-----BEGIN ([A-Z0-9]+ )*${label === 'KEY' ? '(PRIVATE |PUBLIC )KEY' : label}-----`).test(text)) return text
  throw new CodedError('FileUnusable', `Cannot use "${path}" as ${flag}: it has no PEM block of a ${label.toLowerCase()}`, {
    details: { path },
  })
}

/** Returns `text` if each of its certificates can be a trust anchor. Throws 'FileUnusable'. */
export function checkAuthorities(flag: string, path: string, text: string): string {
  const blocks = pemBlocks(text).filter(({ type, hasHeaders }) => type === 'CERTIFICATE' && !hasHeaders)
  try {
    if (blocks.length === 0) throw new Error('it has no PEM block of a certificate')
    for (const { bytes } of blocks) certificateOf(bytes)
    return text
  } catch (cause) {
    throw new CodedError('FileUnusable', `Cannot use "${path}" as ${flag}: ${messageOf(cause)}`, { details: { path }, cause })
  }
}

/** Every key and certificate in a PEM file. Throws code 'FileUnusable' if there is none. */
export function readKeyBlocks(flag: string, path: string, text: string): string[] {
  return text.match(/-----BEGIN (CERTIFICATE|[A-Z ]+ KEY)-----[^-]+-----END \1-----\n?/g) ?? [checkPem(flag, path, text, 'KEY')]
}
