/** Serves the non-resource paths: the index, health, version, metrics, discovery, OpenAPI and the token issuer's keys. */

import type { Clock } from '../../../base/clock.js'
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { metricsContentType } from '../../../base/metrics.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import type { ApiCall, Handler, HandlerResult } from '../pipeline/request.js'
import { noSuchMethod } from '../pipeline/router.js'
import type { Crypto } from '../ports/crypto.js'
import { checkJsonAccepted } from '../response/negotiation.js'
import type { Discovery } from './discovery.js'
import { type HealthCheck, healthMetrics, isHealthPath, serveHealth } from './health.js'
import type { OpenApi } from './openapi.js'
import { versionInfo } from './version.js'
import { flagz, statusz } from './zpages.js'

export interface PathsOptions {
  readonly kubernetesVersion: KubernetesVersion
  readonly gates: Gates
  readonly discovery: Discovery
  readonly openApi: OpenApi
  readonly checks: readonly HealthCheck[]
  /** In Prometheus' text format. */
  readonly metrics: () => Promise<string>
  readonly crypto: Crypto
  /** The `iss` claim of service account tokens, and the URL of the issuer's keys. */
  readonly issuer: string
  readonly jwksUri: () => string
  /** The body of /configz, by component. */
  readonly configuration: Readonly<Record<string, unknown>>
  /** The flags for /flagz. */
  readonly flags: () => Readonly<Record<string, string>>
  readonly clock: Pick<Clock, 'now'>
  /** Serves /debug/api_priority_and_fairness/NAME. Returns undefined for an unknown name. */
  readonly dump: (name: string) => HandlerResult | undefined
}

const encoder = new TextEncoder()
const dumpPrefix = '/debug/api_priority_and_fairness/'

export function createPaths(options: PathsOptions): Handler {
  const { discovery, openApi, checks, clock, kubernetesVersion } = options
  const since = clock.now()
  const hidden = [
    ...(isGateOn('ComponentFlagz', options.gates) ? [] : ['/flagz']),
    ...(isGateOn('ComponentStatusz', options.gates) ? [] : ['/statusz']),
  ]
  const index = (): string[] => indexOf(discovery, checks).filter((path) => !hidden.includes(path))
  const at = async (call: ApiCall): Promise<HandlerResult | undefined> => {
    if (isHealthPath(call.path)) return serveHealth(call.path, call.query, checks)
    if (isDiscoveryPath(call.path)) {
      const path = call.path.replace(/\/$/, '')
      const result = discovery.serve(path, call.query, call.headers)
      // Upstream's aggregator serves /apis and /apis/GROUP, and accepts any method.
      return result && !/^\/apis(\/[^/]+)?$/.test(path) ? readOnly(call, () => result) : result
    }
    if (call.path === '/openapi/v2' || call.path === '/openapi/v3' || /^\/openapi\/v3\/./.test(call.path))
      return openApi.serve(call.path, call.query, call.headers)
    if (call.path.startsWith(dumpPrefix)) return options.dump(call.path.slice(dumpPrefix.length))
    if (hidden.includes(call.path)) return undefined
    switch (call.path) {
      case '/configz':
        return json(200, options.configuration)
      case '/flagz':
        return flagz(call.headers.accept, options.flags())
      case '/statusz':
        return statusz(call.headers.accept, { kubernetesVersion, since, now: clock.now(), paths: index() })
      case '/':
      case '/index.html':
        return json(200, { paths: index() })
      case '/version':
      case '/version/':
        return readOnly(call, () => {
          checkJsonAccepted(call.headers.accept)
          return json(200, versionInfo(kubernetesVersion))
        })
      case '/metrics':
        return bytes(200, metricsContentType, await options.metrics())
      case '/metrics/slis':
        return bytes(200, metricsContentType, await healthMetrics(checks))
      case '/.well-known/openid-configuration':
      case '/.well-known/openid-configuration/':
        return readOnly(call, () => openIdConfiguration(options))
      case '/openid/v1/jwks':
      case '/openid/v1/jwks/':
        return readOnly(call, async () => cached('application/jwk-set+json', JSON.stringify({ keys: await options.crypto.publicKeys() })))
      default:
        return undefined
    }
  }
  return async (call) => (await at(call)) ?? pageNotFound
}

function isDiscoveryPath(path: string): boolean {
  return /^\/apis?(\/|$)/.test(path)
}

/** The 404 of Go's net/http. */
export const pageNotFound: HandlerResult = {
  type: 'bytes',
  code: 404,
  headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
  body: encoder.encode('404 page not found\n'),
}

function bytes(code: number, contentType: string, body: string): Extract<HandlerResult, { type: 'bytes' }> {
  return { type: 'bytes', code, headers: { 'content-type': contentType }, body: encoder.encode(body) }
}

function json(code: number, value: unknown): Extract<HandlerResult, { type: 'bytes' }> {
  return bytes(code, 'application/json', JSON.stringify(value, undefined, 2))
}

function cached(contentType: string, body: string): HandlerResult {
  return {
    type: 'bytes',
    code: 200,
    headers: { 'content-type': contentType, 'cache-control': 'public, max-age=3600' },
    body: encoder.encode(body),
  }
}

async function openIdConfiguration({ crypto, issuer, jwksUri }: PathsOptions): Promise<HandlerResult> {
  const algorithms = [...new Set((await crypto.publicKeys()).map(({ alg }) => alg))]
  return cached(
    'application/json',
    JSON.stringify({
      issuer,
      jwks_uri: jwksUri(),
      response_types_supported: ['id_token'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: algorithms,
    }),
  )
}

/** Restricts a path to GET. Upstream does that only for the paths that its router serves. */
function readOnly(call: ApiCall, handle: () => HandlerResult | Promise<HandlerResult>): HandlerResult | Promise<HandlerResult> {
  if (call.method !== 'GET') throw noSuchMethod()
  return handle()
}

function indexOf(discovery: Discovery, checks: readonly HealthCheck[]): string[] {
  const health = (['healthz', 'livez', 'readyz'] as const).flatMap((endpoint) => [
    `/${endpoint}`,
    ...checks.filter(({ of }) => of.includes(endpoint)).map(({ name }) => `/${endpoint}/${name}`),
  ])
  const other = [
    '/.well-known/openid-configuration',
    '/configz',
    '/flagz',
    '/metrics',
    '/metrics/slis',
    '/openapi/v2',
    '/openapi/v3',
    '/openid/v1/jwks',
    '/statusz',
    '/version',
  ]
  return [...discovery.paths(), ...health, ...other].sort()
}
