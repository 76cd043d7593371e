/**
 * Finds the passwords inside a Secret's value, which a program can print without the rest. The value can be a URL or a file in any
 * format, even an invalid one, so this looks for the notations that the formats share instead of parsing each of them.
 */
import { fromUrlAlphabet, textOfBase64 } from '../../../base/bytes.js'
import { withoutBackslashes, withoutEntities, withoutPercents } from './decodings.js'

/** The most nested encodings to search. An example is base64 credentials in a Docker configuration in a JSON string. */
const layersMax = 4
const jsonDepthMax = 50

const credentialWord = 'pass(?:word|wd|phrase|code)?|pwd?|token|key|secret|cookie|credential|auth(?:orization)?|salt|pin|sig(?:nature)?'
const credentialKey = new RegExp(`(?:${credentialWord})s?[-_.]?(?:\\d*|data|hash|base64)$|(?:password|secret)[-_.]`, 'i')
const referenceKey = /(?:name|file|path|ref|env|url|type)$/i

/** Whether a key, such as DB_PASSWORD or apiKey, says that its value is a credential. */
export const isCredentialKey = (key: string): boolean => credentialKey.test(key) && !referenceKey.test(key)

/**
 * Each pattern captures the password of a URL. A password may contain an unencoded @, so the first pattern reads up to the last @, and the
 * second up to the first. The third is for Go's MySQL driver, whose addresses have no scheme.
 */
const urlPasswords = [/:\/\/[^\s:/]{0,256}:([^\s"]{1,512})@/g, /:\/\/[^\s:/]{0,256}:([^\s@]{1,512})@/g, /^[\w.-]+:(?!\/\/)(\S+)@[\w(/]/g]
/** A key and what separates it from its value: in YAML, JSON, TOML, env, properties and XML files, queries and connection strings. */
const assignment = /(?<![\w.-])([\w.-]{1,100})(["']?[ \t]*(?:=>|[:=>])[ \t]*|[ \t]+)/g
const quoted = /^(?:"((?:[^"\\]|\\.)*)"|'((?:[^']|'')*)')/
const valueLengthMax = 4_096

/** Returns the credentials inside a value, unquoted and decoded as a program would use them. `layer` counts the enclosing encodings. */
export function credentialsIn(text: string, layer = 0): string[] {
  if (layer === layersMax) return []
  const found = new Set([...inJson(text, layer), ...inLines(text)].map((one) => one.trim()))
  found.delete(text)
  return [...found].flatMap((one) => [one, ...inCredential(one, layer)])
}

/** Returns a credential without a scheme such as "Bearer". If it is base64, also returns its text, and the password of USER:PASSWORD. */
export function inCredential(credential: string, layer = 0): string[] {
  const token = /^(?:Bearer|Basic|Token) (\S+)$/i.exec(credential)?.[1] ?? credential
  const plain = /^(?:[\w+/-]{4}){2,}(?:[\w+/-]{2}(?:==)?|[\w+/-]{3}=?)?$/.test(token) ? textOfBase64(fromUrlAlphabet(token)).trim() : ''
  if (!plain || /[^\P{Cc}\t\r\n]|\ufffd/u.test(plain)) return [token]
  return [token, plain, ...(/^[^\s:{]+:(.+)$/.exec(plain)?.slice(1) ?? []), ...credentialsIn(plain, layer + 1)]
}

function inJson(text: string, layer: number): string[] {
  const walk = (value: unknown, isCredential: boolean, depth: number): string[] => {
    if (typeof value === 'string') return [...(isCredential ? [value] : []), ...credentialsIn(value, layer + 1)]
    if (typeof value !== 'object' || value === null || depth > jsonDepthMax) return []
    const isNamedCredential = isCredentialKey(String(Object(value).name))
    return Object.entries(value).flatMap(([key, inner]) =>
      walk(inner, inherits(isCredential, key) || isCredentialKey(key) || (isNamedCredential && key === 'value'), depth + 1),
    )
  }
  if (!/^[[{]/.test(text)) return []
  try {
    return walk(JSON.parse(text), false, 0)
  } catch {
    // The text is not valid JSON. inLines() still searches it.
    return []
  }
}

/** Values nested under a credential's key are credentials too, except under descriptive keys such as user, host, name or path. */
const inherits = (isInCredential: boolean, key: string): boolean =>
  isInCredential && !referenceKey.test(key) && !/^(?:user|email|host|port)$/i.test(key)

function inLines(text: string): string[] {
  /** While reading the lines nested under a credential's key, the indentation of that key. */
  let openAt: number | undefined
  let isNamedCredential = false
  return text.split(/\r?\n/).flatMap((whole) => {
    const line = whole.trim().replace(/^- +/, '')
    if (line === '') return []
    const indent = whole.search(/[^\s-]/)
    if (openAt !== undefined && indent <= openAt) openAt = undefined
    const [, key, value = line] = /^["']?([\w.-]+)["']?:(?: +|$)(.*)/.exec(line) ?? []
    const opens = /^(?:[|>][-+\d]*|[[{])?$/.test(value)
    const isCredential = inherits(openAt !== undefined, key ?? '') || (isNamedCredential && key === 'value')
    if (opens && key !== undefined && (isCredential || isCredentialKey(key))) openAt ??= indent
    isNamedCredential = key === 'name' && isCredentialKey(value.replace(/["']/g, ''))
    return [...(isCredential && !opens ? readingsOf(value) : []), ...inLine(line)]
  })
}

function inLine(line: string): string[] {
  const assigned = [...line.matchAll(assignment)].flatMap(({ 0: head, 1: key = '', 2: separator = '', index }) => {
    if (!isCredentialKey(key)) return []
    const rest = line.slice(index + head.length, index + head.length + valueLengthMax)
    // With only whitespace as the separator (redis.conf, .netrc), require one word or a quoted string, so that prose does not match.
    return separator.trim() !== '' || /^(?:\S+|".*")$/.test(rest) ? readingsOf(rest) : []
  })
  const inUrls = line.includes('@') ? urlPasswords.flatMap((pattern) => [...line.matchAll(pattern)].flatMap((one) => one[1] ?? [])) : []
  // HOST:PORT:DATABASE:USER:PASSWORD in .pgpass.
  const inPgpass = /^[^\s:]+:(?:\d+|\*):[^\s:]+:[^\s:]+:(.+)/.exec(line)?.slice(1).map(withoutBackslashes) ?? []
  const generated = line.match(/[\w+-]{8,}/g)?.filter(looksGenerated) ?? []
  return [...assigned, ...inUrls.flatMap((one) => [one, withoutPercents(one)]), ...inPgpass, ...generated]
}

/** Returns every way to read the value at the start of `rest`, because an unquoted value ends at a different character in each format. */
function readingsOf(rest: string): string[] {
  const afterYamlProperty = /^(?:&|!!)[\w-]+ +(.+)/.exec(rest)?.[1]
  if (afterYamlProperty) return [rest, ...readingsOf(afterYamlProperty)]
  const list = /^\[(.*?)\]/.exec(rest)?.[1]
  if (list !== undefined) return list.split(',').flatMap((item) => readingsOf(item.trim().replace(/^\[+/, '')))
  const [, double, single] = quoted.exec(rest) ?? []
  if (double !== undefined) return [double, withoutBackslashes(double), withoutEntities(double)]
  if (single !== undefined) return [single.replaceAll("''", "'")]
  if (/^\{\s*["}]/.test(rest)) return []
  const ends = [/$/, /\s+#/, /;/, /[&"]/, /[,}]/, /<\//, /\s[\w.-]+=/]
  const readings = new Set(ends.map((end) => rest.split(end, 1)[0] ?? ''))
  return [...readings].flatMap((one) => [one, withoutBackslashes(one), withoutPercents(one), withoutEntities(one)])
}

/** Whether a word looks randomly generated. Such a word counts as a credential whatever its key is. */
export const looksGenerated = (word: string): boolean =>
  /^[\w+-]{8,}$/.test(word) && /\d/.test(word) && /[a-z]/.test(word) && (/[A-Z]/.test(word) || /^[a-z\d]{20,}$/.test(word))

const shownCredential = new RegExp(`(?:(?:${credentialWord})["']?(?:=|: ?)["']?|://[^\\s:/@]{0,256}:)([^\\s"'@,;&]+)`, 'gi')

/** The words that a text presents as a credential, as in "password=WORD" and "db://user:WORD@host". */
export const shownCredentialsIn = (text: string): { readonly word: string; readonly end: number }[] =>
  [...text.matchAll(shownCredential)].map(({ 0: all, 1: word = '', index }) => ({ word, end: index + all.length }))
