/** The agnhost commands that use the pod's service account. One polls the API server, and one validates the token's issuer. */
import { createHash, createPublicKey, type JsonWebKey, verify } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { text as readText } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Flags } from './flags.js'
import { fail, log } from './serve.js'

const account = '/var/run/secrets/kubernetes.io/serviceaccount'
const readToken = () => readFileSync(`${account}/token`, 'utf8')

/** GETs a path or URL from the API server as the pod's service account. Rejects unless the status is 200. */
export function getFromApi(path: string, token = readToken()): Promise<string> {
  const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env
  const url = new URL(path, `https://${KUBERNETES_SERVICE_HOST}:${KUBERNETES_SERVICE_PORT}`)
  const options = { ca: readFileSync(`${account}/ca.crt`), headers: { authorization: `Bearer ${token}` }, timeout: 30_000 }
  return new Promise((resolve, reject) => {
    const request = get(url, options, (response) => {
      const received = readText(response)
      received.then((text) => (response.statusCode === 200 ? resolve(text) : reject(new Error(`${response.statusCode}: ${text}`))), reject)
    })
    request.on('timeout', () => request.destroy(new Error('timeout'))).on('error', reject)
  })
}

/** Polls /healthz and logs a hash of the token each time, so that the log shows token rotation. */
export async function inClusterClient(flags: Flags): Promise<void> {
  log('started')
  for (;;) {
    await sleep(flags.number('poll-interval', 30) * 1000)
    log('calling /healthz')
    const token = readToken()
    log('authz_header=%s', createHash('sha256').update(`salt|Bearer ${token}`).digest('base64url'))
    await getFromApi('/healthz', token).catch((error: Error) => log('status=failed\nerror checking /healthz: %s', error.message))
  }
}

interface Claims {
  readonly iss: string
  readonly aud: readonly string[] | string
  readonly exp: number
}

/**
 * Validates a token through OIDC discovery: reads its issuer, fetches that issuer's keys, and checks the signature and claims. Exits with 0
 * on success.
 */
export async function checkIssuer(flags: Flags): Promise<void> {
  try {
    const token = readFileSync(flags.text('token-path'), 'utf8')
    log('OK: Got token')
    const [head = '', body = '', signature = ''] = token.split('.')
    const read = <T>(part: string) => JSON.parse(Buffer.from(part, 'base64url').toString()) as T
    const claims = read<Claims>(body)
    log('OK: got issuer %s', claims.iss)

    const provider = JSON.parse(await getFromApi(`${claims.iss}/.well-known/openid-configuration`)) as { issuer: string; jwks_uri: string }
    if (provider.issuer !== claims.iss)
      throw new Error(`oidc: issuer did not match the issuer returned by provider, expected "${claims.iss}" got "${provider.issuer}"`)
    log('OK: Constructed OIDC provider for issuer %s', claims.iss)

    const { alg, kid } = read<{ alg: string; kid: string }>(head)
    const { keys } = JSON.parse(await getFromApi(provider.jwks_uri)) as { keys: (JsonWebKey & { kid: string })[] }
    const key = keys.find((each) => each.kid === kid)
    if (!key || !['RS256', 'ES256'].includes(alg)) throw new Error(`failed to verify signature: no key "${kid}" for ${alg}`)
    const signer = { key: createPublicKey({ key, format: 'jwk' }), dsaEncoding: 'ieee-p1363' as const }
    if (!verify('sha256', Buffer.from(`${head}.${body}`), signer, Buffer.from(signature, 'base64url')))
      throw new Error('failed to verify signature')
    if (![claims.aud].flat().includes(flags.text('audience')))
      throw new Error(`oidc: expected audience "${flags.text('audience')}" got ${JSON.stringify(claims.aud)}`)
    if (claims.exp * 1000 < Date.now()) throw new Error('oidc: token is expired')
    log('OK: Validated signature on JWT\nOK: Got valid claims from token!')
    process.exit(0)
  } catch (error) {
    fail('failed to validate with in-cluster discovery: %s', (error as Error).message)
  }
}
