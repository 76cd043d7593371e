/** Reads an apiserver.config.k8s.io/v1 AuthenticationConfiguration: strictly, and by upstream's validation. */
import type { JwtAuthenticator, JwtIssuer } from '../../apiserver/authn/protocol.js'
import { checkJwtAuthenticators } from './authentication-validation.js'
import { asBoolean, asFields, asList, asText, asTexts, Place, readDocument } from './document.js'
import { signingAlgorithms } from './kube-apiserver.js'

export interface AuthenticationConfiguration {
  readonly jwtAuthenticators: readonly JwtAuthenticator[]
  /** Whether, or for which paths, requests without credentials are let in; absent where the file does not say. */
  readonly anonymous?: boolean | readonly string[]
}

/** `ownIssuers`: those of service accounts, which nobody else may be. Throws code 'FileUnusable'. */
export function readAuthenticationConfiguration(file: string, text: string, ownIssuers: readonly string[]): AuthenticationConfiguration {
  const fields = readDocument(file, text, {
    apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'],
    kind: 'AuthenticationConfiguration',
  })
  const place = new Place(file)
  asFields(fields, place, ['apiVersion', 'kind', 'jwt', 'anonymous'])
  const jwtAuthenticators = asList(fields.jwt, place.field('jwt')).map((one, i) => readJwt(one, place.field('jwt').item(i)))
  const anonymous = readAnonymous(fields.anonymous, place.field('anonymous'))
  const errors = checkJwtAuthenticators(jwtAuthenticators, ownIssuers)
  if (errors.length > 0)
    place.fail(`invalid authentication configuration: ${errors.map(({ field, detail }) => `${field}: ${detail}`).join(', ')}`)
  return { jwtAuthenticators, ...(anonymous === undefined ? {} : { anonymous }) }
}

function readJwt(value: unknown, place: Place): JwtAuthenticator {
  const fields = asFields(value, place, ['issuer', 'claimValidationRules', 'claimMappings', 'userValidationRules'])
  const at = place.field('claimMappings')
  const { username, groups, uid, extra } = asFields(fields.claimMappings ?? {}, at, ['username', 'groups', 'uid', 'extra'])
  return {
    issuer: readIssuer(fields.issuer, place.field('issuer')),
    claimValidationRules: listOf(fields.claimValidationRules, place.field('claimValidationRules'), [
      'claim',
      'requiredValue',
      'expression',
      'message',
    ]),
    claimMappings: {
      username: texts(username, at.field('username'), ['claim', 'prefix', 'expression']),
      groups: texts(groups, at.field('groups'), ['claim', 'prefix', 'expression']),
      uid: texts(uid, at.field('uid'), ['claim', 'expression']),
      extra: listOf(extra, at.field('extra'), ['key', 'valueExpression']).map(({ key = '', valueExpression = '' }) => ({
        key,
        valueExpression,
      })),
    },
    userValidationRules: listOf(fields.userValidationRules, place.field('userValidationRules'), ['expression', 'message']).map(
      ({ expression = '', message = '' }) => ({ expression, message }),
    ),
    // The issuer's keys say which it makes.
    signingAlgorithms,
  }
}

function readIssuer(value: unknown, place: Place): JwtIssuer {
  const known = ['url', 'discoveryURL', 'certificateAuthority', 'audienceMatchPolicy', 'egressSelectorType'] as const
  const { audiences, ...others } = asFields(value ?? {}, place, [...known, 'audiences'])
  const { url = '', egressSelectorType, ...more } = texts(others, place, known)
  if (egressSelectorType) place.field('egressSelectorType').fail('egress selectors are not supported')
  return { url, ...more, audiences: asTexts(audiences, place.field('audiences')) }
}

function readAnonymous(value: unknown, place: Place): AuthenticationConfiguration['anonymous'] {
  if (value === undefined || value === null) return undefined
  const { enabled, conditions } = asFields(value, place, ['enabled', 'conditions'])
  const isEnabled = enabled !== undefined && asBoolean(enabled, place.field('enabled'))
  const at = place.field('conditions')
  const paths = asList(conditions, at).map((one, i) => texts(one, at.item(i), ['path']).path ?? '')
  if (paths.length === 0) return isEnabled
  return isEnabled ? paths : at.fail('enabled should be set to true when conditions are defined')
}

type Texts<K extends string> = { readonly [name in K]?: string }

function listOf<K extends string>(value: unknown, place: Place, known: readonly K[]): readonly Texts<K>[] {
  return asList(value, place).map((one, i) => texts(one, place.item(i), known))
}

/** An object of texts alone, which may be missing. */
function texts<K extends string>(value: unknown, place: Place, known: readonly K[]): Texts<K> {
  const given = Object.entries(asFields(value ?? {}, place, known)).filter(([, one]) => one !== null)
  return Object.fromEntries(given.map(([name, one]) => [name, asText(one, place.field(name))])) as Texts<K>
}
