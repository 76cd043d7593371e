/** Rules of Go's crypto/x509 that a lenient parser would miss. test/oracle/x509 compares many more cases with Go itself. */
import { rootCertificates } from 'node:tls'
import t from 'tap'
import { derBoolean, derOctets, derOid, derTags, derValue, nameTags, derSequence as seq } from '../../../src/base/pki/der.js'
import { parseRoots } from '../../../src/base/pki/drivers/verify.js'
import { certificateOf } from '../../../src/base/pki/parse/certificate.js'
import { certificateRequestIn } from '../../../src/base/pki/parse/certificate-request.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import {
  issue,
  authorityOf as signingAuthorityOf,
} from '../../../src/kubernetes/controllers/certificatesigningrequest-signing/certificate.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import {
  attributeIds,
  authorityOf,
  type Draft,
  draftOf,
  integer,
  now,
  set,
  signCertificate,
  signRequest,
  text,
} from '../../oracle/x509/drafts.js'
import { keyOf } from '../../oracle/x509/keys.js'
import { troupeOutcome } from '../../oracle/x509/troupe.js'

type Change = Partial<Draft>

const leafWith = (change: Change): Draft => ({ ...draftOf('leaf', keyOf('ed25519', 1)), ...change })
const group = (tag: number, value: string): Change => ({ subject: seq(set(seq(derOid(attributeIds.organization), text(tag, value)))) })
const named = (form: keyof typeof nameTags, name: string): Change => ({ extensions: { names: seq(text(nameTags[form], name)) } })
const expiring = (time: string): Change => ({ validity: ['200101000000Z', time].map((one) => text(derTags.utcTime, one)) })
const excluding = (form: keyof typeof nameTags, name: string): Change => ({
  extensions: { basicConstraints: seq(derBoolean(true)), nameConstraints: seq(derValue(0xa1, seq(text(nameTags[form], name)))) },
})
const universalMasters = group(0x1c, 'system:masters'.replace(/./g, '\0\0\0$&'))

/** Signs a leaf with a root, each with the given changes. Returns 'trusted', or the reason why Troupe refuses the chain. */
function verdictOf(leaf: Change, root: Change = {}, host?: string): string {
  const issuer = { ...authorityOf('root', keyOf('ed25519')), ...root }
  return (
    troupeOutcome({ sent: [signCertificate(leafWith({ issuer, ...leaf }))], roots: [signCertificate(issuer)], host, now }).refusal ??
    'trusted'
  )
}

t.test('a malformed certificate is refused, although the trusted CA signed it', async (t) => {
  const p256 = keyOf('p256')
  const cases: [Change, string][] = [
    [universalMasters, 'unsupported string type'],
    [group(derTags.printableString, 'a_b'), 'invalid characters'],
    [group(derTags.utf8String, '\xff'), 'invalid characters'],
    [named('dns', 'zo\xeb.test'), 'not ASCII'],
    [named('ip', '12345'), 'IP address of length 5'],
    [named('uri', 'https://a.test\\@b.test'), 'cannot parse URI'],
    [expiring('310229000000Z'), 'invalid time'],
    [named('dns', 'a'.repeat(256 * 1024)), 'larger than 262144 bytes'],
    [{ version: 4 }, 'invalid version'],
    [{ extensions: { basicConstraints: seq(derValue(derTags.boolean, Uint8Array.of(1))) } }, 'invalid boolean'],
    [{ extensions: { basicConstraints: seq(integer(-1)) } }, 'negative path length'],
    [{ extensions: { extendedKeyUsage: Uint8Array.of(derTags.sequence, 0x81, 0) } }, 'length not in its shortest form'],
    [{ extensions: { distributionPoints: seq(integer(1)) } }, 'CRL distribution points'],
    [{ extensions: { subjectKeyId: derOctets(Uint8Array.of(1)) }, critical: ['subjectKeyId'] }, 'incorrectly marked critical'],
    [excluding('dns', 'a..test'), 'malformed name constraints'],
    [{ key: keyOf('compressed') }, 'invalid uncompressed public key'],
    [{ key: { ...p256, info: p256.info.with(-1, ~p256.info.at(-1)) } }, 'not on its curve'],
    [{ key: keyOf('rsa8193') }, 'larger than 8192 bits'],
  ]
  t.equal(verdictOf({}), 'trusted')
  for (const [change, reason] of cases) t.match(verdictOf(change), reason, reason)
})

t.test('a name constraint cannot be bypassed by spelling the name differently', async (t) => {
  const cases = [
    ['dns', 'a.test.', 'a.test'],
    ['dns', '*x.a.test', 'x.a.test'],
    ['email', '"u"@a.test', 'u@a.test'],
    ['email', 'u@A.Test', 'u@a.test'],
    ['email', 'no mailbox', 'a.test'],
    ['uri', 'https://a.test.:443', 'a.test'],
    ['uri', 'https://10.0.0.1', 'a.test'],
  ] as const
  for (const [form, name, constraint] of cases) {
    t.equal(verdictOf(named(form, name)), 'trusted', `${name} without a constraint`)
    t.match(verdictOf(named(form, name), excluding(form, constraint)), 'not authorized to sign for this name', name)
  }
})

t.test('unusual forms that Go reads are accepted', async (t) => {
  t.equal(certificateOf(signCertificate(leafWith(expiring('3101010200+0130')))).notAfter, Date.UTC(2031, 0, 1, 0, 30))
  t.equal(verdictOf(named('ip', '\x0a\0\0\x01'), {}, '::ffff:10.0.0.1'), 'trusted')
  const algorithm = { identifier: seq(derOid('1.2.840.10045.4.1')), digest: 'sha1' }
  const request = signRequest(leafWith({ key: keyOf('p256'), algorithm }))
  t.equal(troupeOutcome({ sent: [], roots: [], request, now }).refusal, undefined, 'a request may use SHA-1')
  t.equal(parseRoots(rootCertificates.join('\n')).length, rootCertificates.length, "all of Node's roots")
})

t.test('the groups of a certificate request are decoded like those of a certificate', async (t) => {
  const groupsOf = (change: Change): readonly string[] => certificateRequestIn(signRequest(leafWith(change))).organizations
  t.strictSame(groupsOf(group(derTags.t61String, 'Zo\xeb')), ['Zoë'])
  t.strictSame(groupsOf(group(derTags.bmpString, '\0a\0\0')), ['a'])
  t.strictSame(groupsOf(group(derTags.utf8String, '\xef\xbb\xbfa')), ['\ufeffa'])
  t.strictSame(groupsOf(universalMasters), [])
  const longTag = Uint8Array.of(0x1f, 32, 0)
  t.strictSame(groupsOf({ subject: seq(set(seq(derOid(attributeIds.organization), longTag))) }), [])
})

t.test('the signer does not copy a uid, an unreadable group or a directory name from a request', async (t) => {
  const { caCertificate, caKey } = createPki({ clusterName: 'test', dnsNames: [], ipAddresses: [] })
  const authority = signingAuthorityOf(caCertificate, caKey, controllerCrypto)
  function issued(change: Change) {
    const request = certificateRequestIn(signRequest(leafWith(change)))
    return parseRoots(issue(request, authority, controllerCrypto, { usages: ['client auth'], now: Date.now(), durationMs: 600_000 }))[0]
  }
  const dns = text(nameTags.dns, 'a.test')
  t.strictSame(issued({ subject: seq(set(seq(derOid(attributeIds.uid), text(derTags.utf8String, '1')))) }).uids, [])
  t.strictSame(issued(universalMasters).subject, seq())
  t.strictSame(issued({ extensions: { names: seq(derValue(0xa4, seq()), dns) } }).alternativeNames, seq(dns))
})
