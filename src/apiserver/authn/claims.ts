/**
 * Claims of a good signature become a user, by a configuration's mappings and rules, in upstream's order and words
 * (plugin/pkg/authenticator/token/oidc). Expressions are compiled once.
 */

import { type AuthenticationExpression, authenticationExpression, evaluate, textsOf } from '../../api/cel/authentication.js'
import { Fault } from '../../api/cel/values.js'
import { assert } from '../../base/assert.js'
import { getOwn, put } from '../../base/records.js'
import type { User } from '../pipeline/request.js'
import type { Claims } from '../ports/crypto.js'
import type { ClaimValidationRule, JwtAuthenticator, PrefixedClaimOrExpression } from './protocol.js'
import { credentialIdKey } from './user.js'

/** The user, or why there is none. `now`: seconds since the epoch. */
export type UserOfClaims = (claims: Claims, now: number) => User | string

/** Why claims are no user. */
class Unfit extends Error {}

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
      if (error instanceof Unfit) return `oidc: ${error.message}`
      throw error
    }
  }
}

function compiled(text: string, over: AuthenticationExpression['over'], isCondition = false): AuthenticationExpression {
  const expression = authenticationExpression(text, over, isCondition)
  assert(typeof expression !== 'string', 'the configuration was checked')
  return expression
}

/** Times and audience; the signature and the issuer are known to be good. */
function checkToken(claims: Claims, wanted: readonly string[], now: number): void {
  const audiences = typeof claims.aud === 'string' ? [claims.aud] : Array.isArray(claims.aud) ? (claims.aud as unknown[]) : []
  if (!audiences.some((one) => wanted.includes(one as string)))
    throw new Unfit(
      `verify token: oidc: expected audience ${wanted.length === 1 ? `"${wanted[0]}"` : `in ${goList(wanted)}`} got ${goList(audiences)}`,
    )
  if (typeof claims.exp !== 'number' || claims.exp <= now) throw new Unfit('verify token: oidc: token is expired')
  if (typeof claims.nbf === 'number' && claims.nbf > now + 300)
    throw new Unfit('verify token: oidc: current time before the nbf (not before) time')
}

const goList = (texts: readonly unknown[]): string => `[${texts.map((one) => JSON.stringify(one)).join(' ')}]`

function textMapping(what: 'username' | 'uid', { claim, expression, prefix = '' }: PrefixedClaimOrExpression): (claims: Claims) => string {
  if (expression) {
    const program = compiled(expression, 'claims')
    return (claims) => {
      const value = evaluate(program, claims)
      const failed = (why: string) => new Unfit(`error evaluating ${what} claim expression: ${why}`)
      if (value instanceof Fault) throw failed(value.message)
      if (typeof value !== 'string') throw failed(`${what} claim expression must return a string`)
      if (value === '' && what === 'username') throw new Unfit('empty username via CEL expression is not allowed')
      return value
    }
  }
  assert(claim, 'a mapping has a claim or an expression')
  return (claims) => {
    const value = textClaim(claims, claim, what === 'username' ? 'username claims' : 'uid claim')
    if (what === 'username') {
      if (value === '') throw new Unfit(`parse username claims "${claim}": the claim is empty`)
      // An address is a name unless the issuer says that it is not verified.
      if (claim === 'email' && claims.email_verified !== undefined && claims.email_verified !== true) throw new Unfit('email not verified')
    }
    return `${prefix}${value}`
  }
}

function textClaim(claims: Claims, name: string, as: string): string {
  const value = getOwn(claims, name)
  if (value === undefined) throw new Unfit(`parse ${as} "${name}": claim not present`)
  if (typeof value !== 'string') throw new Unfit(`parse ${as} "${name}": it is no text`)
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
      throw new Unfit(`parse groups claim "${claim}": it is neither a text nor a list of texts`)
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
  if (value instanceof Fault) throw new Unfit(`${failing}: ${value.message}`)
  const found = textsOf(value)
  if (!found) throw new Unfit(`${failing}: expression must return a string or a list of strings`)
  return found
}

function checkRequired(claims: Claims, { claim = '', requiredValue = '' }: ClaimValidationRule): void {
  if (getOwn(claims, claim) === undefined) throw new Unfit(`required claim ${claim} not present in ID token`)
  if (getOwn(claims, claim) !== requiredValue)
    throw new Unfit(`required claim ${claim} value does not match. Got = ${String(getOwn(claims, claim))}, want = ${requiredValue}`)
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
    const why = value instanceof Fault ? value.message : `validation expression '${expression}' failed: ${message}`
    throw new Unfit(`error evaluating ${what}: ${why}`)
  }
}
