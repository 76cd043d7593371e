/** The names that a CA may certify (RFC 5280 §4.2.1.10). */
import type { Certificate } from '../parse/certificate.js'
import type { GeneralNames, NameConstraints } from '../parse/general-names.js'
import { isDomain, isIp, type Mailbox, mailboxOf, uriHostOf } from '../parse/name-syntax.js'
import { ipText, isMappedIpv4 } from './host-name.js'

type DomainMatch = (domain: string, constraint: string) => boolean

/** How one form of name is compared with its constraints. */
interface Form<Name, Parsed> {
  readonly label: string
  select(names: GeneralNames): readonly Name[]
  /** Undefined refuses the name, even if the CA constrains only other forms. */
  parse(name: Name): Parsed | undefined
  matches(name: Parsed, constraint: Name, matchesDomain: DomainMatch): boolean
}

const dnsForm: Form<string, string> = {
  label: 'DNS name',
  select: (names) => names.dnsNames,
  parse: (name) => (isDomain(name) ? name : undefined),
  matches: (domain, constraint, matchesDomain) => matchesDomain(domain, constraint),
}
const uriForm: Form<string, string> = { label: 'URI', select: (names) => names.uris, parse: uriDomainOf, matches: dnsForm.matches }
const emailForm: Form<string, Mailbox> = {
  label: 'email address',
  select: (names) => names.emailAddresses,
  parse: mailboxOf,
  matches({ local, domain }, constraint, matchesDomain) {
    const exact = mailboxOf(constraint)
    return exact ? local === exact.local && domain === exact.domain : matchesDomain(domain, constraint)
  },
}
const ipForm: Form<Uint8Array, Uint8Array> = {
  label: 'IP address',
  select: (names) => names.ipAddresses,
  parse: (ip) => ip,
  matches: inRange,
}

/** Describes the first alternative name that a CA above it may not certify. `chain` leads from the leaf to the root. */
export function nameConstraintProblem(chain: readonly Certificate[]): string | undefined {
  for (const [i, { nameConstraints }] of chain.entries()) {
    if (!nameConstraints) continue
    for (const issued of chain.slice(0, i)) {
      const problem =
        formProblem(ipForm, issued, nameConstraints) ??
        formProblem(dnsForm, issued, nameConstraints) ??
        formProblem(uriForm, issued, nameConstraints) ??
        formProblem(emailForm, issued, nameConstraints)
      if (problem) return problem
    }
  }
  return undefined
}

function formProblem<Name extends string | Uint8Array, Parsed>(
  form: Form<Name, Parsed>,
  issued: GeneralNames,
  constraints: NameConstraints,
): string | undefined {
  const permitted = form.select(constraints.permitted)
  const excluded = form.select(constraints.excluded)
  for (const name of form.select(issued)) {
    const shown = `${form.label} ${JSON.stringify(typeof name === 'string' ? name : ipText(name))}`
    const parsed = form.parse(name)
    if (parsed === undefined) return `${shown} cannot be matched against constraints`
    const isPermitted = permitted.length === 0 || permitted.some((constraint) => form.matches(parsed, constraint, inDomain))
    if (!isPermitted) return `${shown} is not permitted by any constraint`
    if (excluded.some((constraint) => form.matches(parsed, constraint, overlapsDomain))) return `${shown} is excluded by constraint`
  }
  return undefined
}

/** A constraint that starts with a dot covers only subdomains. */
function inDomain(given: string, constraint: string): boolean {
  const name = given.toLowerCase()
  const domain = constraint.toLowerCase()
  return domain === '' || name === domain || name.endsWith(domain.startsWith('.') ? domain : `.${domain}`)
}

/** A wildcard is excluded if any name that it stands for is. */
function overlapsDomain(name: string, constraint: string): boolean {
  const parentOf = (domain: string): string => domain.toLowerCase().replace(/^[^.]*/, '')
  const isWildcard = name.startsWith('*') && name.includes('.')
  return inDomain(name, constraint) || (isWildcard && parentOf(name) === parentOf(constraint))
}

/** Undefined if the URI has no host, several, or an IP address. */
function uriDomainOf(uri: string): string | undefined {
  const host = uriHostOf(uri)
  if (!host) return undefined
  const domain = host.replace(/^([^\]]*):\d*$/, '$1')
  return domain.includes(':') || isIp(domain) || !isDomain(domain) ? undefined : domain
}

/** A range is an address followed by its mask. IPv4, IPv6 and IPv4 mapped into IPv6 never match each other. */
function inRange(ip: Uint8Array, range: Uint8Array): boolean {
  const network = range.subarray(0, range.length / 2)
  const mask = range.subarray(range.length / 2)
  const isSameFamily = ip.length === network.length && isMappedIpv4(ip) === isMappedIpv4(network)
  return isSameFamily && ip.every((byte, i) => ((byte ^ (network[i] ?? 0)) & (mask[i] ?? 0)) === 0)
}
