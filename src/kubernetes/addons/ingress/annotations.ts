/** The ingress-nginx annotations that the add-on implements. */
import type { Ingress } from '../../api/types/networking-v1.js'
import { type Cidr, parseCidr } from '../../api/validation/ip.js'
import type { Scheme } from './server.js'

export interface Annotations {
  /** The Ingress asks for access control that cannot be enforced. */
  readonly isClosed?: boolean
  readonly backendScheme: Scheme
  readonly rewriteTarget: string | undefined
  readonly useRegex: boolean
  readonly sslRedirect: boolean
  readonly forceSslRedirect: boolean
  readonly sourceRanges: readonly Cidr[] | undefined
  /** Annotations for ingress controllers that have no effect here. */
  readonly ignored: readonly string[]
}

const prefix = 'nginx.ingress.kubernetes.io/'
const forControllers =
  /(^|\.)(ingress\.(gcp\.)?kubernetes\.io|nginx\.(org|com)|haproxy\.org|haproxy-ingress\.github\.io|konghq\.com|projectcontour\.io|ingress\.cilium\.io|networking\.gke\.io)\/|^kubernetes\.io\/ingress\.(?!class$)/

/** Middlewares, plugins and policies are defined elsewhere, and may be the only login in front of a backend. */
const accessControlName =
  /\b(o?auth|jwt|oidc|(allow|white|deny|black|block)-?list|inbound-cidrs|security-groups|mutual-authentication|client-ca|tls\.options|middlewares|plugins|policies)\b/
const accessControlDirective =
  /(^|[;{}\n])[ \t]*(http-request )?(deny|auth\w*|internal|ssl_verify_client|access_by_lua\w*|return[ \t]+4\d\d)\b/

/** The annotations, for any controller, that restrict who may send requests. */
export function accessControlOf({ metadata: { annotations = {} } }: Ingress): string[] {
  const restricts = (key: string, value: string) =>
    /snippets?$/.test(key) ? accessControlDirective.test(value) : accessControlName.test(key) && !/^(|false|off|none)$/i.test(value.trim())
  return Object.keys(annotations)
    .filter((key) => forControllers.test(key) && restricts(key, annotations[key] ?? ''))
    .sort()
}

/** For an Ingress whose routes only refuse requests. It never throws. */
export function closedAnnotations({ metadata: { annotations = {} } }: Ingress): Annotations {
  return {
    isClosed: true,
    backendScheme: 'http',
    rewriteTarget: undefined,
    useRegex: Boolean(annotations[`${prefix}rewrite-target`]) || !/^(|false)$/i.test(annotations[`${prefix}use-regex`] ?? ''),
    sslRedirect: false,
    forceSslRedirect: false,
    sourceRanges: undefined,
    ignored: [],
  }
}

/** Throws for a value that cannot be honoured. */
export function parseAnnotations({ metadata: { annotations = {} } }: Ingress): Annotations {
  const unread = new Set(Object.keys(annotations).filter((key) => forControllers.test(key)))
  function read(name: string, expected: string, isValid: (text: string) => boolean): string | undefined {
    const text = annotations[prefix + name]?.trim() || undefined
    unread.delete(prefix + name)
    if (text && !isValid(text)) throw new Error(`${prefix}${name} must be ${expected}, not ${JSON.stringify(text.slice(0, 100))}`)
    return text
  }
  const flag = (name: string) => read(name, 'true or false', (text) => /^(true|false)$/i.test(text))?.toLowerCase() === 'true'
  const ranges = (name: string) => read(name, 'a list of addresses or CIDRs', (text) => text.split(',').every(parseRange))
  const protocol = read('backend-protocol', 'HTTP or HTTPS', (text) => /^https?$/i.test(text))
  const rewriteTarget = read('rewrite-target', 'a path with no variables but $1 to $9', (text) => !/[^!-~]|\$(?![1-9])|^\w+:/.test(text))
  const allowed = ['allowlist-source-range', 'whitelist-source-range'].map(ranges).find(Boolean)
  return {
    backendScheme: protocol?.toLowerCase() === 'https' ? 'https' : 'http',
    rewriteTarget,
    useRegex: flag('use-regex') || rewriteTarget !== undefined,
    sslRedirect: flag('ssl-redirect'),
    forceSslRedirect: flag('force-ssl-redirect'),
    sourceRanges: allowed?.split(',').flatMap((text) => parseRange(text) ?? []),
    ignored: [...unread].sort(),
  }
}

const parseRange = (text: string): Cidr | undefined =>
  parseCidr(text.trim()) ?? parseCidr(`${text.trim()}/${text.includes(':') ? 128 : 32}`)
