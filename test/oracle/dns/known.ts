/** The differences from CoreDNS that are not bugs in Troupe. Each key is a reason, and its function recognizes such a difference. */
import { isOld } from './servers.js'

const existsOnlyThere = ({ ours, theirs }) => ours.rcode === 'NXDOMAIN' && theirs.rcode === 'NOERROR'

const inEveryRelease = {
  'CoreDNS finds its own name only in lower case': ({ query: { name, type }, ours }) =>
    /[A-Z]/.test(name) && (/^ns\.dns\./i.test(name) || (type === 'NS' && ours.first === 'NS')),
}

/** Differences from CoreDNS 1.8.4 only. In these cases Troupe responds as current releases do. */
const inOldRelease = {
  'old: every name exists for TXT': (one) => one.query.type === 'TXT' && existsOnlyThere(one),
  'old: wildcards': (one) => /^\*|\.any\./i.test(one.query.name) && existsOnlyThere(one),
  'old: leading zeros in an address': (one) => one.query.name.startsWith('010-') && existsOnlyThere(one),
  'old: names below an ExternalName': (one) => one.isBelowExternalName && existsOnlyThere(one),
  'old: a label can end in a dash': ({ query, ours, theirs }) =>
    query.name.includes('--0.') || JSON.stringify(ours).replaceAll('--0.', '--.') === JSON.stringify(theirs),
}

export function knownDifference(difference): string | undefined {
  return Object.entries({ ...inEveryRelease, ...(isOld && inOldRelease) }).find(([, applies]) => applies(difference))?.[0]
}
