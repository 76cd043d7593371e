/** The ingress-nginx annotations that the add-on implements. */
import type { Ingress } from '../../api/types/networking-v1.js'
import { type Cidr, parseCidr } from '../../api/validation/ip.js'
import type { Scheme } from './server.js'

export interface Annotations {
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
  const allowed = ranges('allowlist-source-range') ?? ranges('whitelist-source-range')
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
