/**
 * The continue token of a paginated list, in the format of apiserver/pkg/storage/continue.go: base64url of
 * `{"v":"meta.k8s.io/v1","rv":N,"start":"..."}`. `start` is relative to the list's key prefix, so a token cannot escape it.
 */

import { fromUrlAlphabet, textOfBase64, toBase64Url } from '../../../base/bytes.js'
import { type ApiError, badRequest } from '../../api/meta/status.js'

export interface ContinueToken {
  /** The revision of the list. -1 means the latest, which may be inconsistent with earlier pages. */
  readonly revision: number
  /** The first key of the next page, without the list's prefix. */
  readonly start: string
}

const tokenVersion = 'meta.k8s.io/v1'

export function encodeContinue({ revision, start }: ContinueToken): string {
  const json = JSON.stringify({ v: tokenVersion, rv: revision, start })
  return toBase64Url(new TextEncoder().encode(json))
}

/** Throws upstream's 400 for an invalid token. */
export function decodeContinue(token: string): ContinueToken {
  const wrong = token.search(/[^A-Za-z0-9_-]/)
  if (wrong >= 0 || token.length % 4 === 1) throw invalidToken(`illegal base64 data at input byte ${wrong >= 0 ? wrong : token.length - 1}`)
  const text = textOfBase64(fromUrlAlphabet(token))
  let value: { v?: unknown; rv?: unknown; start?: unknown }
  try {
    value = JSON.parse(text) as typeof value
  } catch {
    throw invalidToken(
      /^\s*(["[{tfn\d-]|$)/.test(text)
        ? 'unexpected end of JSON input'
        : `invalid character '${text.trimStart()[0]}' looking for beginning of value`,
    )
  }
  if (value?.v !== tokenVersion)
    throw invalidToken(`server does not recognize this encoded version ${JSON.stringify(String(value?.v ?? ''))}`)
  if (typeof value.rv !== 'number' || value.rv === 0)
    throw invalidToken(`incorrect encoded start resourceVersion (version ${tokenVersion})`)
  if (typeof value.start !== 'string' || value.start === '') throw invalidToken(`encoded start key empty (version ${tokenVersion})`)
  if (`/${value.start}`.includes('/../')) throw invalidToken(value.start)
  return { revision: value.rv, start: value.start }
}

function invalidToken(why: string): ApiError {
  return badRequest(`invalid continue token: continue key is not valid: ${why}`)
}
