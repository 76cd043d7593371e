/** Finds the credentials in the calls to an outside service, so that reports can mask them in the operator's log and the check's output. */
import { withoutEntities } from '../../checks/masking/decodings.js'
import { parametersOf } from './classify.js'
import type { HttpHeaders, HttpRequest } from './http.js'

/** Narrower than the rule for Secrets, because a cloud's tags have a `Key`, and its resources' ids must stay readable. */
const credentialKey =
  /(pass(word|wd|phrase)|secret(string|binary)?|token|authorization|cookie|(secret.?access|secret|private|api).?key|key.?material)$/i
/** These mark a page of a list, or make a call idempotent. */
const otherToken = /(client|request|idempotency|next|page|continuation|pagination)[-_]?token$/i
/** Shorter values, such as the password "test", would mask ordinary words. */
const lengthMin = 6

const isCredential = ([key, value]: readonly [string, unknown]): boolean =>
  typeof value === 'string' && value.length >= lengthMin && credentialKey.test(key) && (key === 'client_token' || !otherToken.test(key))
const valuesOf = (pairs: Iterable<readonly [string, unknown]>): string[] =>
  [...pairs].filter(isCredential).map(([, value]) => String(value))

/** The values of JSON fields and XML elements at any depth. */
export function credentialsInBody(text: string): string[] {
  const inJson = [...text.matchAll(/"([\w.-]{1,100})"\s*:\s*"((?:[^"\\]|\\.){1,8192})"/g)].map(
    ([, key = '', value = '']) => [key, unescaped(value)] as const,
  )
  const inXml = [...text.matchAll(/<(\w{1,100})>([^<]{1,8192})</g)].map(
    ([, key = '', value = '']) => [key, withoutEntities(value)] as const,
  )
  return valuesOf([...inJson, ...inXml])
}

function unescaped(json: string): string {
  try {
    return JSON.parse(`"${json}"`)
  } catch {
    return json
  }
}

/** A request's signature differs every time and is of no use for another, so it is left out. */
export const credentialsInHeaders = (headers: HttpHeaders): string[] =>
  valuesOf(Object.entries(headers).flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const))).filter(
    (value) => !value.startsWith('AWS4-'),
  )

export const credentialsInParameters = (request: HttpRequest): string[] => valuesOf(parametersOf(request))
