/**
 * Validates a webhook's clientConfig, a URL or a Service (apiserver's pkg/util/webhook/validation.go), for admission webhooks and CRD
 * conversion webhooks.
 */
import type { ServiceReference, WebhookClientConfig } from '../types/admissionregistration-v1.js'
import { requiredString } from './checks.js'
import { errorsOf, type FieldError, type FieldPath, invalid, required } from './field-path.js'
import { isDns1123Subdomain, isPortNumber } from './names.js'

const urlForm = '; desired format: https://host[/path]'

/** Requires exactly one of url and service, and otherwise reports an error at `configPath`. */
export function validateWebhookClient(
  { url, service }: Partial<WebhookClientConfig>,
  configPath: FieldPath,
  missing = 'exactly one of url or service is required',
): FieldError[] {
  const hasUrl = url !== undefined
  const hasService = service !== undefined
  if (hasUrl === hasService) return [required(configPath, missing)]
  if (url !== undefined) return validateWebhookUrl(url, configPath.child('url'))
  return service ? validateWebhookService(service, configPath.child('service')) : []
}

/** The URL must use https, have a host, and have no user, query or fragment (ValidateWebhookURL). */
function validateWebhookUrl(url: string, path: FieldPath): FieldError[] {
  const bad = urlError(url)
  if (bad) return [required(path, `url must be a valid URL: parse ${JSON.stringify(url)}: ${bad}${urlForm}`)]
  const { scheme, host, user, query, fragment } = partsOf(url)
  const errors: FieldError[] = []
  if (scheme !== 'https') errors.push(invalid(path, scheme, `'https' is the only allowed URL scheme${urlForm}`))
  if (!host) errors.push(invalid(path, host, `host must be specified${urlForm}`))
  if (user !== undefined) errors.push(invalid(path, user, 'user information is not permitted in the URL'))
  if (fragment) errors.push(invalid(path, fragment, 'fragments are not permitted in the URL'))
  if (query) errors.push(invalid(path, query, 'query parameters are not permitted in the URL'))
  return errors
}

/** Returns the error of Go's net/url for an invalid URL. */
function urlError(url: string): string | undefined {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern detects control characters
  if (/[\x00-\x1f\x7f]/.test(url)) return 'net/url: invalid control character in URL'
  if (url.startsWith(':')) return 'missing protocol scheme'
  const colon = /^[^/?#]*:/.test(url)
  if (colon && !/^[A-Za-z][A-Za-z0-9+.-]*:/.test(url)) return 'first path segment in URL cannot contain colon'
  const badEscape = /%(?![0-9A-Fa-f]{2}).{0,2}/.exec(url)
  if (badEscape) return `invalid URL escape ${JSON.stringify(badEscape[0])}`
  const port = /^[A-Za-z][A-Za-z0-9+.-]*:\/\/(?:[^/?#@]*@)?(?:\[[^\]]*\]|[^/?#:]*)(:[^/?#]*)/.exec(url)?.[1]
  return port && !/^:\d*$/.test(port) ? `invalid port ${JSON.stringify(port)} after host` : undefined
}

interface UrlParts {
  readonly scheme: string
  readonly host: string
  readonly user: string | undefined
  readonly query: string
  readonly fragment: string
}

/** Splits a URL as net/url.Parse does, with the scheme in lower case. */
function partsOf(url: string): UrlParts {
  const [, scheme = '', user, host = '', , query = '', fragment = ''] =
    /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s.exec(url) ?? []
  return { scheme: scheme.toLowerCase(), host, user, query, fragment }
}

/**
 * Upstream's callers pass name and namespace to ValidateWebhookService in the wrong order, so a missing name is reported as a missing
 * namespace, and vice versa.
 */
function validateWebhookService({ name, namespace, path: urlPath, port }: ServiceReference, path: FieldPath): FieldError[] {
  const portErrors = isPortNumber(port ?? 0)
  return [
    ...(namespace ? [] : [required(path.child('name'))]),
    ...(name ? [] : [required(path.child('namespace'))]),
    ...(portErrors.length > 0 ? [invalid(path.child('port'), port ?? 0, `port is not valid: ${portErrors.join(',')}`)] : []),
    ...validateServicePath(urlPath ?? '', path.child('path')),
  ]
}

function validateServicePath(urlPath: string, path: FieldPath): FieldError[] {
  if (urlPath === '' || urlPath === '/') return []
  if (urlPath === '//') return [invalid(path, urlPath, 'segment[0] may not be empty')]
  const steps = urlPath.slice(1).replace(/\/$/, '').split('/')
  return [
    ...(urlPath.startsWith('/') ? [] : [invalid(path, urlPath, "must start with a '/'")]),
    ...errorsOf(steps, (step, i) => {
      if (!step) return [invalid(path, urlPath, `segment[${i}] may not be empty`)]
      return isDns1123Subdomain(step).map((text) => invalid(path, urlPath, `segment[${i}]: ${text}`))
    }),
  ]
}

/** Requires a domain of at least three segments (IsFullyQualifiedName). */
export function validateFullyQualifiedName(name: string | undefined, path: FieldPath): FieldError[] {
  const errors = requiredString(name, path, isDns1123Subdomain)
  if (errors.length > 0 || (name ?? '').split('.').length >= 3) return errors
  return [invalid(path, name, 'should be a domain with at least three segments separated by dots')]
}
