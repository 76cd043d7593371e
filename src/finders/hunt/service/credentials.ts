/** Finds the credentials in the calls to an outside service, so that reports can mask them in the operator's log and the check's output. */
import { fieldsIn } from './body.js'
import { parametersOf } from './classify.js'
import type { HttpHeaders, HttpRequest } from './http.js'

/**
 * The names of fields that hold credentials. A plain `Key` does not match, unlike in the masking of Secrets, because cloud tags have a
 * `Key` and resource ids must stay readable.
 */
const credentialKey =
  /(pass(word|wd|phrase)|secret(string|binary)?|token|authorization|cookie|(secret.?access|secret|private|api).?key|key.?material)$/i
/** Tokens that are not credentials: pagination tokens and idempotency tokens. */
const otherToken = /(client|request|idempotency|next|page|continuation|pagination)[-_]?token$/i
/** Shorter values, such as the password "test", would mask ordinary words. */
const lengthMin = 6

const isCredential = ([key, value]: readonly [string, unknown]): boolean =>
  typeof value === 'string' && value.length >= lengthMin && credentialKey.test(key) && (key === 'client_token' || !otherToken.test(key))
const valuesOf = (pairs: Iterable<readonly [string, unknown]>): string[] =>
  [...pairs].filter(isCredential).map(([, value]) => String(value))

export const credentialsInBody = (text: string): string[] => valuesOf(fieldsIn(text))

/** Leaves out AWS signatures, which are valid for one request only. */
export const credentialsInHeaders = (headers: HttpHeaders): string[] =>
  valuesOf(Object.entries(headers).flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const))).filter(
    (value) => !value.startsWith('AWS4-'),
  )

export const credentialsInParameters = (request: HttpRequest): string[] => valuesOf(parametersOf(request))
