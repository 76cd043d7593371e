/**
 * Validates the JWT authenticators of an AuthenticationConfiguration, with upstream's messages (apiserver/pkg/apis/apiserver/validation).
 */
import { type AuthenticationExpression, authenticationExpression, usesClaim } from '../../kubernetes/api/cel/authentication.js'
import { validateDomainPrefixedPath } from '../../kubernetes/api/validation/domain-path.js'
import {
  duplicate,
  type FieldError,
  type FieldPath,
  field,
  invalid,
  required,
  tooMany,
} from '../../kubernetes/api/validation/field-path.js'
import type {
  ClaimOrExpression,
  ClaimValidationRule,
  JwtAuthenticator,
  JwtIssuer,
  PrefixedClaimOrExpression,
} from '../../kubernetes/apiserver/authn/protocol.js'

const authenticatorsMax = 64

/** `ownIssuers` are the issuers of service account tokens. */
export function checkJwtAuthenticators(authenticators: readonly JwtAuthenticator[], ownIssuers: readonly string[]): FieldError[] {
  const root = field('jwt')
  if (authenticators.length > authenticatorsMax) return [tooMany(root, authenticators.length, authenticatorsMax)]
  const urls = new Set<string>()
  const discoveries = new Set<string>()
  return authenticators.flatMap((one, i) => {
    const at = root.index(i).child('issuer')
    const { url = '', discoveryURL = '' } = one.issuer
    return [
      ...checkAuthenticator(one, root.index(i), ownIssuers),
      ...checkUnique(urls, url, at.child('url')),
      ...(discoveryURL ? checkUnique(discoveries, discoveryURL, at.child('discoveryURL')) : []),
    ]
  })
}

/** Records the value, and returns a Duplicate error if it was already recorded. */
function checkUnique(seen: Set<string>, value: string, path: FieldPath): FieldError[] {
  const isNew = !seen.has(value)
  seen.add(value)
  return isNew ? [] : [duplicate(path, value)]
}

function checkAuthenticator(one: JwtAuthenticator, path: FieldPath, ownIssuers: readonly string[]): FieldError[] {
  const errors = checkIssuer(one.issuer, path.child('issuer'), ownIssuers)
  /** Returns the compiled expression, or records the compile error and returns an empty list. */
  const compile = (text: string, over: AuthenticationExpression['over'], isCondition: boolean, at: FieldPath) => {
    const expression = authenticationExpression(text, over, isCondition)
    if (typeof expression !== 'string') return [expression]
    errors.push(invalid(at, text, expression))
    return []
  }
  const checks = checkClaimRules(one.claimValidationRules ?? [], path.child('claimValidationRules'), errors, compile)
  const { username, groups = {}, uid = {}, extra = [] } = one.claimMappings
  const at = path.child('claimMappings')
  const mapping = (given: PrefixedClaimOrExpression, name: string, isRequired: boolean): readonly AuthenticationExpression[] => {
    errors.push(...checkMapping(given, at.child(name), isRequired))
    return given.expression && !given.claim ? compile(given.expression, 'claims', false, at.child(name, 'expression')) : []
  }
  const names = mapping(username, 'username', true)
  mapping(groups, 'groups', false)
  checkUid(uid, at.child('uid'), errors, compile)
  const keys = new Set<string>()
  const extras = extra.flatMap(({ key = '', valueExpression = '' }, i) => {
    const own = at.child('extra').index(i)
    const again = checkUnique(keys, key, own.child('key'))
    errors.push(...checkExtraKey(key, own.child('key')), ...again)
    if (again.length > 0) return []
    if (valueExpression) return compile(valueExpression, 'claims', false, own.child('valueExpression'))
    errors.push(required(own.child('valueExpression')))
    return []
  })
  const usesEmail = names.some((name) => usesClaim(name, 'email'))
  if (usesEmail && ![...names, ...extras, ...checks].some((each) => usesClaim(each, 'email_verified')))
    errors.push(
      invalid(
        at.child('username', 'expression'),
        username.expression,
        'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression',
      ),
    )
  const rules = new Set<string>()
  for (const [i, { expression = '' }] of (one.userValidationRules ?? []).entries()) {
    const own = path.child('userValidationRules').index(i).child('expression')
    const wrong = expression === '' ? [required(own)] : checkUnique(rules, expression, own)
    errors.push(...wrong)
    if (wrong.length === 0) compile(expression, 'user', true, own)
  }
  return errors
}

type Compile = (
  text: string,
  over: AuthenticationExpression['over'],
  isCondition: boolean,
  at: FieldPath,
) => readonly AuthenticationExpression[]

function checkIssuer(issuer: JwtIssuer, path: FieldPath, ownIssuers: readonly string[]): FieldError[] {
  const { url = '', discoveryURL = '', audiences = [], audienceMatchPolicy = '', certificateAuthority = '' } = issuer
  const errors = url === '' ? [required(path.child('url'))] : checkUrl(url, path.child('url'), ownIssuers)
  if (discoveryURL) {
    const bare = (text: string) => text.replace(/\/+$/, '')
    if (url && bare(url) === bare(discoveryURL))
      errors.push(invalid(path.child('discoveryURL'), discoveryURL, 'discoveryURL must be different from URL'))
    errors.push(...checkUrl(discoveryURL, path.child('discoveryURL'), []))
  }
  errors.push(...checkAudiences(audiences, audienceMatchPolicy, path))
  if (certificateAuthority && !certificateAuthority.includes('-----BEGIN CERTIFICATE-----'))
    errors.push(invalid(path.child('certificateAuthority'), '<omitted>', 'data does not contain any valid RSA or ECDSA certificates'))
  return errors
}

function checkUrl(text: string, path: FieldPath, ownIssuers: readonly string[]): FieldError[] {
  const errors: FieldError[] = []
  const wrong = (why: string): void => void errors.push(invalid(path, text, why))
  if (ownIssuers.includes(text)) wrong(`URL must not overlap with disallowed issuers: [${[...ownIssuers].sort().join(' ')}]`)
  // As in Go's net/url, a text without a scheme parses as a path instead of failing.
  const [, scheme = '', user = '', query = '', fragment = ''] =
    /^(?:([a-z][a-z0-9+.-]*):)?(?:\/\/(?:([^/?#]*)@)?)?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/i.exec(text) ?? []
  if (scheme.toLowerCase() !== 'https') wrong('URL scheme must be https')
  if (user) wrong('URL must not contain a username or password')
  if (query) wrong('URL must not contain a query')
  if (fragment) wrong('URL must not contain a fragment')
  return errors
}

function checkAudiences(audiences: readonly string[], policy: string, path: FieldPath): FieldError[] {
  const at = path.child('audiences')
  if (audiences.length === 0) return [required(at, `at least one ${at.text} is required`)]
  const seen = new Set<string>()
  const errors = audiences.flatMap((one, i) => [...(one ? [] : [required(at.index(i))]), ...checkUnique(seen, one, at.index(i))])
  const own = path.child('audienceMatchPolicy')
  if (audiences.length > 1 && policy !== 'MatchAny')
    errors.push(invalid(own, policy, 'audienceMatchPolicy must be MatchAny for multiple audiences'))
  if (audiences.length === 1 && policy && policy !== 'MatchAny')
    errors.push(invalid(own, policy, 'audienceMatchPolicy must be empty or MatchAny for single audience'))
  return errors
}

/** Appends to `errors`, and returns the rules' compiled expressions. */
function checkClaimRules(
  rules: readonly ClaimValidationRule[],
  path: FieldPath,
  errors: FieldError[],
  compile: Compile,
): AuthenticationExpression[] {
  const claims = new Set<string>()
  const expressions = new Set<string>()
  return rules.flatMap(({ claim = '', requiredValue, expression = '', message }, i) => {
    const at = path.index(i)
    if (claim && expression) errors.push(invalid(at, claim, "claim and expression can't both be set"))
    else if (claim) {
      if (message) errors.push(invalid(at.child('message'), message, 'may not be specified when claim is set'))
      errors.push(...checkUnique(claims, claim, at.child('claim')))
    } else if (expression) {
      if (requiredValue) errors.push(invalid(at.child('requiredValue'), requiredValue, 'may not be specified when expression is set'))
      const again = checkUnique(expressions, expression, at.child('expression'))
      errors.push(...again)
      if (again.length === 0) return compile(expression, 'claims', true, at.child('expression'))
    } else errors.push(required(at, 'claim or expression is required'))
    return []
  })
}

function checkMapping({ claim, expression, prefix }: PrefixedClaimOrExpression, path: FieldPath, isRequired: boolean): FieldError[] {
  if (claim && expression) return [invalid(path, '', "claim and expression can't both be set")]
  if (expression) return prefix === undefined ? [] : [invalid(path.child('prefix'), prefix, 'may not be specified when expression is set')]
  if (!claim) return isRequired ? [required(path, 'claim or expression is required')] : []
  if (prefix !== undefined) return []
  return [required(path.child('prefix'), 'prefix is required when claim is set. It can be set to an empty string to disable prefixing')]
}

function checkUid({ claim, expression }: ClaimOrExpression, path: FieldPath, errors: FieldError[], compile: Compile): void {
  if (claim && expression) errors.push(invalid(path, '', "claim and expression can't both be set"))
  else if (expression) compile(expression, 'claims', false, path.child('expression'))
}

function checkExtraKey(key: string, path: FieldPath): FieldError[] {
  const domain = key.includes('/') ? key.slice(0, key.indexOf('/')) : ''
  return [
    ...validateDomainPrefixedPath(key, path),
    ...(key === key.toLowerCase() ? [] : [invalid(path, key, 'must be lowercase')]),
    ...(/(^|\.)(kubernetes|k8s)\.io$/.test(domain)
      ? [invalid(path, key, 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use')]
      : []),
  ]
}
