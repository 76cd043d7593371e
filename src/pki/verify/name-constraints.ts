/** The names that a CA may certify (RFC 5280 §4.2.1.10). */
import { type Certificate, extensionFields, type Field, fieldsOf, groupNames } from '../certificate.js'
import { ipText } from './host-name.js'

const subtreeTags = { permitted: 0xa0, excluded: 0xa1 } as const

export function subtreesOf(authority: Certificate, which: keyof typeof subtreeTags): Field[] {
  const list = extensionFields(authority, 'nameConstraints').find(({ tag }) => tag === subtreeTags[which])
  return fieldsOf(list?.der).flatMap(({ der }) => fieldsOf(der).slice(0, 1))
}

/** A constraint that starts with a dot covers only subdomains. */
function inDomain(given: string, constraint: string): boolean {
  const [name, domain] = [given.toLowerCase(), constraint.toLowerCase()]
  return domain === '' || name === domain || name.endsWith(domain.startsWith('.') ? domain : `.${domain}`)
}

/** A wildcard is excluded if any name that it stands for is. */
const overlapsDomain = (name: string, constraint: string): boolean =>
  inDomain(name, constraint) || name.toLowerCase() === constraint.toLowerCase().replace(/^[^.]+\./, '*.')

function inMailDomain(address: string, constraint: string): boolean {
  const canonical = (mailbox: string): string => mailbox.replace(/@[^@]*$/, (domain) => domain.toLowerCase())
  return constraint.includes('@') ? canonical(address) === canonical(constraint) : inDomain(address.replace(/^.*@/, ''), constraint)
}

const uriHost = (uri: string): string => (URL.canParse(uri) ? new URL(uri).hostname : '')

/** A range is an address followed by its mask. */
const inRange = (ip: Uint8Array, range: Uint8Array): boolean =>
  range.length === 2 * ip.length && ip.every((byte, i) => ((byte ^ (range[i] ?? 0)) & (range[ip.length + i] ?? 0)) === 0)

/** Names the first alternative name of `issued` that `authority` may not certify. */
export function nameConstraintProblem(authority: Certificate, issued: Certificate): string | undefined {
  const permitted = groupNames(subtreesOf(authority, 'permitted'))
  const excluded = groupNames(subtreesOf(authority, 'excluded'))
  function check<Name extends string | Uint8Array>(
    label: string,
    namesOf: (names: typeof permitted) => readonly Name[],
    permits: (name: Name, constraint: Name) => boolean,
    excludes = permits,
  ): string | undefined {
    for (const name of namesOf(issued)) {
      const shown = `${label} ${JSON.stringify(typeof name === 'string' ? name : ipText(name))}`
      if (namesOf(excluded).some((constraint) => excludes(name, constraint))) return `${shown} is excluded by constraint`
      if (namesOf(permitted).length > 0 && !namesOf(permitted).some((constraint) => permits(name, constraint)))
        return `${shown} is not permitted by any constraint`
    }
    return undefined
  }
  const inUriDomain = (uri: string, domain: string): boolean => inDomain(uriHost(uri), domain)
  const overlapsUriDomain = (uri: string, domain: string): boolean => /^[\d.]*$|:/.test(uriHost(uri)) || inUriDomain(uri, domain)
  return (
    check('DNS name', (names) => names.dnsNames, inDomain, overlapsDomain) ??
    check('IP address', (names) => names.ipAddresses, inRange) ??
    check('email address', (names) => names.emailAddresses, inMailDomain) ??
    check('URI', (names) => names.uris, inUriDomain, overlapsUriDomain)
  )
}
