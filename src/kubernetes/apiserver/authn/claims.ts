/**
 * Maps the claims of a verified JWT to a user, applying the configured mappings and validation rules. The order of the checks and the error
 * texts follow plugin/pkg/authenticator/token/oidc. CEL expressions are compiled once.
 */

import { assert } from '../../../base/assert.js'
import { getOwn, put } from '../../../base/records.js'
import { type AuthenticationExpression, authenticationExpression, evaluate, stringsOf } from '../../api/cel/authentication.js'
import { CelError } from '../../api/cel/values.js'
import { credentialIdKey } from '../../api/meta/authenticated-user.js'
import type { User } from '../pipeline/request.js'
import type { Claims } from '../ports/crypto.js'
import type { ClaimValidationRule, JwtAuthenticator, PrefixedClaimOrExpression } from './protocol.js'

/** Returns the user or an error message. `now` is in seconds since the epoch. */
export type UserOfClaims = (claims: Claims, now: number) => User | string

class InvalidClaims extends Error {}

export function userOfClaims({
  issuer,
  claimMappings,
  claimValidationRules = [],
  userValidationRules = [],
}: JwtAuthenticator): UserOfClaims {
  const name = textMapping('username', claimMappings.username)
  const groups = groupsMapping(claimMappings.groups)
  const hasUid = claimMappings.uid?.claim || claimMappings.uid?.expression
  const uid = hasUid ? textMapping('uid', claimMappings.uid) : () => ''
  const extra = (claimMappings.extra ?? []).map(({ key, valueExpression }) => ({ key, expression: compiled(valueExpression, 'claims') }))
  const checks = claimValidationRules
    .filter(({ expression }) => expression)
    .map((rule) => condition(rule, 'claims', 'claim validation expression'))
  const required = claimValidationRules.filter(({ claim }) => claim)
  const rules = userValidationRules.map((rule) => condition(rule, 'user', 'user info validation rule'))

  function userOf(claims: Claims, now: number): User {
    checkToken(claims, issuer.audiences, now)
    const user = { name: name(claims), groups: groups(claims), uid: uid(claims), extra: extraOf(claims, extra) }
    for (const rule of required) checkRequired(claims, rule)
    for (const check of checks) check(claims)
    const seen = { username: user.name, uid: user.uid, groups: user.groups, extra: user.extra }
    for (const rule of rules) rule(seen)
    const { uid: own, extra: more, ...rest } = user
    return { ...rest, ...(own === '' ? {} : { uid: own }), ...(Object.keys(more).length > 0 ? { extra: more } : {}) }
  }
  return (claims, now) => {
    try {
      return userOf(claims, now)
    } catch (error) {
      if (error instanceof InvalidClaims) return `oidc: ${error.message}`
      throw error
    }
  }
}

function compiled(text: string, over: AuthenticationExpression['over'], isCondition = false): AuthenticationExpression {
  const expression = authenticationExpression(text, over, isCondition)
  assert(typeof expression !== 'string', 'the configuration was checked')
  return expression
}

/** Checks the audience, `exp` and `nbf`. The caller has verified the signature and the issuer. */
function checkToken(claims: Claims, wanted: readonly string[], now: number): void {
  const audiences = typeof claims.aud === 'string' ? [claims.aud] : Array.isArray(claims.aud) ? (claims.aud as unknown[]) : []
  if (!audiences.some((one) => wanted.includes(one as string)))
    throw new InvalidClaims(
      `verify token: oidc: expected audience ${wanted.length === 1 ? `"${wanted[0]}"` : `in ${goList(wanted)}`} got ${goList(audiences)}`,
    )
  if (typeof claims.exp !== 'number' || claims.exp <= now) throw new InvalidClaims('verify token: oidc: token is expired')
  if (typeof claims.nbf === 'number' && claims.nbf > now + 300)
    throw new InvalidClaims('verify token: oidc: current time before the nbf (not before) time')
}

const goList = (texts: readonly unknown[]): string => `[${texts.map((one) => JSON.stringify(one)).join(' ')}]`

function textMapping(what: 'username' | 'uid', { claim, expression, prefix = '' }: PrefixedClaimOrExpression): (claims: Claims) => string {
  if (expression) {
    const program = compiled(expression, 'claims')
    return (claims) => {
      const value = evaluate(program, claims)
      const failed = (why: string) => new InvalidClaims(`error evaluating ${what} claim expression: ${why}`)
      if (value instanceof CelError) throw failed(value.message)
      if (typeof value !== 'string') throw failed(`${what} claim expression must return a string`)
      if (value === '' && what === 'username') throw new InvalidClaims('empty username via CEL expression is not allowed')
      return value
    }
  }
  assert(claim, 'a mapping has a claim or an expression')
  return (claims) => {
    const value = textClaim(claims, claim, what === 'username' ? 'username claims' : 'uid claim')
    if (what === 'username') {
      if (value === '') throw new InvalidClaims(`parse username claims "${claim}": the claim is empty`)
      // An email address is accepted as the username if email_verified is true or absent.
      if (claim === 'email' && claims.email_verified !== undefined && claims.email_verified !== true)
        throw new InvalidClaims('email not verified')
    }
    return `${prefix}${value}`
  }
}

function textClaim(claims: Claims, name: string, as: string): string {
  const value = getOwn(claims, name)
  if (value === undefined) throw new InvalidClaims(`parse ${as} "${name}": claim not present`)
  if (typeof value !== 'string') throw new InvalidClaims(`parse ${as} "${name}": it is not a string`)
  return value
}

function groupsMapping({ claim, expression, prefix = '' }: PrefixedClaimOrExpression = {}): (claims: Claims) => readonly string[] {
  if (expression) {
    const program = compiled(expression, 'claims')
    return (claims) => texts(program, claims, 'error evaluating group claim expression')
  }
  if (!claim) return () => []
  return (claims) => {
    const value = getOwn(claims, claim) ?? []
    const groups = typeof value === 'string' ? [value] : value
    if (!Array.isArray(groups) || !groups.every((one) => typeof one === 'string'))
      throw new InvalidClaims(`parse groups claim "${claim}": it is neither a string nor a list of strings`)
    return groups.map((group) => `${prefix}${group}`)
  }
}

function extraOf(
  claims: Claims,
  mappings: readonly { readonly key: string; readonly expression: AuthenticationExpression }[],
): Record<string, readonly string[]> {
  const extra: Record<string, readonly string[]> = {}
  if (typeof claims.jti === 'string' && claims.jti !== '') extra[credentialIdKey] = [`JTI=${claims.jti}`]
  for (const { key, expression } of mappings) {
    const values = texts(expression, claims, `error evaluating extra claim expression: ${expression.text}`)
    if (values.length > 0) put(extra, key, values)
  }
  return extra
}

function texts(expression: AuthenticationExpression, claims: Claims, failing: string): readonly string[] {
  const value = evaluate(expression, claims)
  if (value instanceof CelError) throw new InvalidClaims(`${failing}: ${value.message}`)
  const found = stringsOf(value)
  if (!found) throw new InvalidClaims(`${failing}: expression must return a string or a list of strings`)
  return found
}

function checkRequired(claims: Claims, { claim = '', requiredValue = '' }: ClaimValidationRule): void {
  if (getOwn(claims, claim) === undefined) throw new InvalidClaims(`required claim ${claim} not present in ID token`)
  if (getOwn(claims, claim) !== requiredValue)
    throw new InvalidClaims(`required claim ${claim} value does not match. Got = ${String(getOwn(claims, claim))}, want = ${requiredValue}`)
}

function condition(
  { expression = '', message = '' }: ClaimValidationRule,
  over: AuthenticationExpression['over'],
  what: string,
): (about: Readonly<Record<string, unknown>>) => void {
  const program = compiled(expression, over, true)
  return (about) => {
    const value = evaluate(program, about)
    if (value === true) return
    const why = value instanceof CelError ? value.message : `validation expression '${expression}' failed: ${message}`
    throw new InvalidClaims(`error evaluating ${what}: ${why}`)
  }
}
