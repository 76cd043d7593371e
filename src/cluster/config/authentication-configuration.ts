/** Reads an apiserver.config.k8s.io/v1 AuthenticationConfiguration. authentication-validation.ts has upstream's checks of its issuers. */

import { anything, convert, list, object, type Schema, select, string, trueOrFalse } from '../../base/schema.js'
import type { JwtAuthenticator, JwtIssuer } from '../../kubernetes/apiserver/authn/protocol.js'
import { fileError, readConfiguration, struct } from '../../kubernetes/flags/document.js'
import { signingAlgorithms } from '../../kubernetes/flags/kube-apiserver.js'
import { checkJwtAuthenticators } from './authentication-validation.js'

export interface AuthenticationConfiguration {
  readonly jwtAuthenticators: readonly JwtAuthenticator[]
  /** Whether anonymous requests are allowed, or the paths for which they are. Absent if the file does not configure this. */
  readonly anonymous?: boolean | readonly string[]
}

/** As in Go, a null item is an empty struct. */
function structs<T extends object>(item: Schema<T>): Schema<Partial<T>[]> {
  const empty = convert(anything, () => ({}))
  return list(select<Partial<T>>(item.expected, (value) => (value === null ? empty : item)))
}

const issuer: Schema<JwtIssuer> = convert(
  struct({
    url: string,
    discoveryURL: string,
    certificateAuthority: string,
    audienceMatchPolicy: string,
    egressSelectorType: string,
    audiences: list(string),
  }),
  ({ egressSelectorType, ...rest }, fail) =>
    egressSelectorType ? fail('egress selectors are not supported', 'egressSelectorType') : { url: '', audiences: [], ...rest },
)

const prefixedClaim = struct({ claim: string, prefix: string, expression: string })

const jwt: Schema<JwtAuthenticator> = convert(
  struct({
    issuer,
    claimValidationRules: structs(struct({ claim: string, requiredValue: string, expression: string, message: string })),
    claimMappings: struct({
      username: prefixedClaim,
      groups: prefixedClaim,
      uid: struct({ claim: string, expression: string }),
      extra: structs(struct({ key: string, valueExpression: string })),
    }),
    userValidationRules: structs(struct({ expression: string, message: string })),
  }),
  ({ issuer = { url: '', audiences: [] }, claimValidationRules = [], claimMappings = {}, userValidationRules = [] }) => {
    const { username = {}, groups = {}, uid = {}, extra = [] } = claimMappings
    return {
      issuer,
      claimValidationRules,
      claimMappings: { username, groups, uid, extra: extra.map((mapping) => ({ key: '', valueExpression: '', ...mapping })) },
      userValidationRules: userValidationRules.map((rule) => ({ expression: '', message: '', ...rule })),
      // Every algorithm is allowed, so the issuer's keys decide which one is used.
      signingAlgorithms,
    }
  },
)

const anonymous = convert(
  object({ enabled: trueOrFalse, conditions: structs(struct({ path: string })) }),
  ({ enabled = false, conditions = [] }, fail) => {
    if (conditions.length === 0) return enabled
    return enabled
      ? conditions.map(({ path = '' }) => path)
      : fail('enabled should be set to true when conditions are defined', 'conditions')
  },
)

const header = { apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'], kind: 'AuthenticationConfiguration' }

/** `ownIssuers` are the issuers of service account tokens, which the file may not use. Throws 'FileUnusable'. */
export function readAuthenticationConfiguration(file: string, text: string, ownIssuers: readonly string[]): AuthenticationConfiguration {
  const { jwt: jwtAuthenticators = [], ...rest } = readConfiguration(file, text, header, struct({ jwt: list(jwt), anonymous }))
  const errors = checkJwtAuthenticators(jwtAuthenticators, ownIssuers).map(({ field, detail }) => `${field}: ${detail}`)
  if (errors.length > 0) throw fileError(file, `invalid authentication configuration: ${errors.join(', ')}`)
  return { jwtAuthenticators, ...rest }
}
