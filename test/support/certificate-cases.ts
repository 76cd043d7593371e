/** Server and client certificates with Go's verdict on each. test/oracle/certificates checks the verdicts against kube-apiserver. */
import { constants, generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer, request } from 'node:https'
import { text } from 'node:stream/consumers'
import {
  derBits,
  derBoolean,
  derExplicit,
  derOctets,
  derOid,
  derTime,
  derValue,
  pemOfDer,
  derSequence as seq,
} from '../../src/base/pki/der.js'

const integer = (value, tag = 2) => derValue(tag, Uint8Array.of(value))
const extension = (id, value, critical = false) => seq(derOid(id), ...(critical ? [derBoolean(true)] : []), derOctets(value))
const [email, dns, uri] = [0x81, 0x82, 0x86].map((tag) => (name) => derValue(tag, Buffer.from(name)))
const ip = (...bytes) => derValue(0x87, Uint8Array.from(bytes))
const names = (...list) => extension('2.5.29.17', seq(...list))
const isCa = (pathLength?) =>
  extension('2.5.29.19', seq(derBoolean(true), ...(pathLength === undefined ? [] : [integer(pathLength)])), true)
const keyUsage = (bits) => extension('2.5.29.15', derBits(Uint8Array.of(bits)), true)
const usage = (id) => extension('2.5.29.37', seq(derOid(id)))
const [permits, excludes] = [0xa0, 0xa1].map((tag) => (name) => extension('2.5.29.30', seq(derValue(tag, seq(name))), true))
const policy = (id) => extension('2.5.29.32', seq(seq(derOid(id))))
const explicitPolicy = extension('2.5.29.36', seq(integer(0, 0x80)), true)
const clientOnly = usage('1.3.6.1.5.5.7.3.2')
const unknown = (critical) => extension('1.2.3.4', seq(), critical)
const local = names(dns('localhost'))

const sha256 = seq(derOid('2.16.840.1.101.3.4.2.1'), derValue(5))
const pss = (saltLength) => ({
  id: seq(
    derOid('1.2.840.113549.1.1.10'),
    seq(derExplicit(0, sha256), derExplicit(1, seq(derOid('1.2.840.113549.1.1.8'), sha256)), derExplicit(2, integer(saltLength))),
  ),
  digest: 'sha256',
  options: { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength },
})
const algorithms = {
  ec: { id: seq(derOid('1.2.840.10045.4.3.2')), digest: 'sha256' },
  rsa: { id: seq(derOid('1.2.840.113549.1.1.11'), derValue(5)), digest: 'sha256' },
  ed25519: { id: seq(derOid('1.3.101.112')), digest: null },
  sha1: { id: seq(derOid('1.2.840.10045.4.1')), digest: 'sha1' },
}

/** Self-signed without `by`. `days` is the validity period, relative to now. */
export function issue(name, by, extensions, more = {}) {
  const { keys = generateKeyPairSync('ec', { namedCurve: 'P-256' }), days = [-1, 1], serial = 1, version = 3 } = more
  const subject = more.subject ?? (name ? seq(derValue(0x31, seq(derOid('2.5.4.3'), derValue(0x0c, Buffer.from(name))))) : seq())
  const key = (by?.keys ?? keys).privateKey
  const { id, digest, options } = more.algorithm ?? algorithms[key.asymmetricKeyType]
  const info = seq(
    ...(version === 3 ? [derExplicit(0, integer(2))] : []),
    ...[integer(serial), id, by?.subject ?? subject, seq(...days.map((day) => derTime(Date.now() + day * 86_400_000))), subject],
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    ...(extensions.length > 0 ? [derExplicit(3, seq(...extensions))] : []),
  )
  return { subject, keys, pem: pemOfDer(seq(info, id, derBits(sign(digest, info, { key, ...options }))), 'CERTIFICATE') }
}

const authority = (extensions = [], more = {}) => issue('root', undefined, [isCa(), ...extensions], more)
const root = authority()
const rsaRoot = (modulusLength) => authority([], { keys: generateKeyPairSync('rsa', { modulusLength }) })
const rsa = rsaRoot(1024)
const under = (ca, extensions = [local], more = {}) => ({ sent: [issue(more.name ?? 'hook', ca, extensions, more)], bundle: [ca] })
const itself = ({ sent }) => ({ sent, bundle: sent })
const middle = issue('middle', root, [isCa()])
const lower = issue('lower', middle, [isCa()])
function through(extensions, { top = root, leaf = [local], name = 'middle', ...more } = {}) {
  const between = issue(name, top, extensions, more)
  return { sent: [issue('hook', between, leaf), between], bundle: [top] }
}
const sending = (ca, ...others) => ({ sent: [issue('hook', ca, [local]), ...others], bundle: [root] })

const unknownCa = 'signed by unknown authority'
const cannotSign = 'parent certificate cannot sign'
const outOfTime = 'has expired or is not yet valid'
const constrained = 'not authorized to sign for this name'

/** A name, what the server sends and the client trusts, and part of the error if it is refused. The host is localhost by default. */
export const certificateCases = [
  ['ordinary', under(root)],
  ['self-signed', itself(under(undefined))],
  ['self-signed CA as the server', itself(under(undefined, [isCa(), local]))],
  ['leaf in the bundle', itself(under(root))],
  ['intermediate in the bundle', under(middle)],
  ['empty names', under(issue('', undefined, [isCa()]), [local], { name: '' })],
  ['named like its CA', under(root, [local], { name: 'root' })],
  ['intermediate named like its CA', through([isCa()], { name: 'root' })],
  ['intermediates out of order, with a stranger', sending(lower, authority(), middle, lower)],
  [
    'expired twin of the intermediate first',
    sending(middle, issue('middle', root, [isCa()], { keys: middle.keys, days: [-3, -2] }), middle),
  ],
  ['namesake and text in the bundle', { ...under(root), bundle: [authority(), { pem: 'text\n' }, root] }],
  [
    'wrong authority key identifier',
    under(authority([extension('2.5.29.14', derOctets(Uint8Array.of(1)))]), [local, extension('2.5.29.35', seq(integer(2, 0x80)))]),
  ],
  ['version 1 root', under(issue('root', undefined, [], { version: 1 }))],
  ['root that signed itself with SHA-1', under(authority([], { algorithm: algorithms.sha1 }))],
  ['RSA', under(rsa)],
  ['RSA-PSS', under(rsa, [local], { algorithm: pss(32) })],
  ['Ed25519', under(authority([], { keys: generateKeyPairSync('ed25519') }))],
  ['any usage', under(root, [local, usage('2.5.29.37.0')])],
  ['unknown extension', under(root, [local, unknown(false)])],
  ['upper case', under(root, [names(dns('LocalHost'))])],
  ['address', { ...under(root, [names(ip(127, 0, 0, 1))]), host: '127.0.0.1' }],
  ['permitted name', under(authority([permits(dns('localhost'))]))],
  ['permitted address', under(authority([permits(ip(10, 0, 0, 0, 255, 0, 0, 0))]), [names(dns('localhost'), ip(10, 1, 2, 3))])],
  ['path length reached', through([isCa(0)], { top: issue('root', undefined, [isCa(1)]) })],
  ['required policy', through([isCa(), policy('1.2.3'), explicitPolicy], { leaf: [local, policy('1.2.3')] })],
  [
    'mapped policy',
    through([isCa(), policy('1.2.3'), explicitPolicy, extension('2.5.29.33', seq(seq(derOid('1.2.3'), derOid('1.2.4'))))], {
      leaf: [local, policy('1.2.4')],
    }),
  ],

  ['another CA', { ...under(root), bundle: [middle] }, unknownCa],
  ['forged by a namesake', { ...under(authority()), bundle: [root] }, 'ECDSA verification failure'],
  ['forged, with its own root', { sent: Object.values(under(authority())).flat(), bundle: [root] }, unknownCa],
  ['trusted certificate sent second', { sent: [issue('hook', undefined, [local]), root], bundle: [root] }, unknownCa],
  ['no bundle', { ...under(root), bundle: [] }, unknownCa],
  ['bundle without a certificate', { ...under(root), bundle: [{ pem: 'text' }] }, 'unable to parse bytes as PEM block'],
  ['missing intermediate', sending(middle), unknownCa],
  ['issuer in another case', { ...under(issue('ROOT', undefined, [isCa()], { keys: root.keys })), bundle: [root] }, unknownCa],
  ['common name only', under(root, [], { name: 'localhost' }), 'relies on legacy Common Name field'],
  ['common name only, in the bundle', itself(under(undefined, [], { name: 'localhost' })), 'relies on legacy Common Name field'],
  ['common name beside an address', under(root, [names(ip(127, 0, 0, 1))], { name: 'localhost' }), 'not valid for any names'],
  ['other names', under(root, [names(dns('a'), dns('b'))]), 'certificate is valid for a, b, not localhost'],
  ['bare and partial wildcards', under(root, [names(dns('*'), dns('local*'), dns('*.localhost'))]), 'not localhost'],
  ['address as a DNS name', { ...under(root, [names(dns('127.0.0.1'))]), host: '127.0.0.1' }, "doesn't contain any IP SANs"],
  ['other address', { ...under(root, [names(ip(...Array(15).fill(0), 1))]), host: '127.0.0.1' }, 'valid for ::1, not 127.0.0.1'],
  ['expired', under(root, [local], { days: [-2, -1] }), outOfTime],
  ['expired, in the bundle', itself(under(root, [local], { days: [-2, -1] })), outOfTime],
  ['not yet valid', under(root, [local], { days: [1, 2] }), outOfTime],
  ['expired root', under(authority([], { days: [-2, -1] })), outOfTime],
  ['expired intermediate', through([isCa()], { days: [-2, -1] }), outOfTime],
  ['signed by a leaf', through([local]), cannotSign],
  ['root without basic constraints', under(issue('root', undefined, [keyUsage(0b100)])), cannotSign],
  ['root without keyCertSign', under(authority([keyUsage(0x80)])), cannotSign],
  ['version 1 intermediate', through([], { version: 1 }), 'not authorized to sign other certificates'],
  ['path too long', through([isCa()], { top: issue('root', undefined, [isCa(0)]) }), 'too many intermediates'],
  ['for clients', under(root, [local, clientOnly]), 'incompatible key usage'],
  ['root for clients', under(authority([clientOnly])), 'incompatible key usage'],
  ['unknown critical extension', under(root, [local, unknown(true)]), 'unhandled critical extension'],
  ['root with an unknown critical extension', under(authority([unknown(true)])), 'unhandled critical extension'],
  ['name not permitted', under(authority([permits(dns('host'))])), constrained],
  ['name excluded', through([isCa(), excludes(dns('localhost'))]), constrained],
  [
    'other address not permitted',
    under(authority([permits(ip(10, 0, 0, 0, 255, 0, 0, 0))]), [names(dns('localhost'), ip(11, 1, 2, 3))]),
    constrained,
  ],
  ['email excluded', under(authority([excludes(email('a.test'))]), [names(dns('localhost'), email('x@a.test'))]), constrained],
  ['URI not permitted', under(authority([permits(uri('a.test'))]), [names(dns('localhost'), uri('spiffe://b.test/x'))]), constrained],
  ['malformed name under a constraint', under(authority([excludes(dns('a.test'))]), [names(dns('localhost'), dns('a.test.'))]), 'cannot'],
  ['malformed email under a constraint', under(authority([excludes(email('a.test'))]), [names(dns('localhost'), email('x'))]), 'cannot'],
  ['other policy', through([isCa(), policy('1.2.3'), explicitPolicy], { leaf: [local, policy('1.2.4')] }), 'invalid policies'],
  ['SHA-1', under(root, [local], { algorithm: algorithms.sha1 }), 'insecure algorithm ECDSA-SHA1'],
  ['RSA-PSS with a short salt', under(rsa, [local], { algorithm: pss(16) }), 'algorithm unimplemented'],
  ['short RSA key', under(rsaRoot(768)), '768-bit keys are insecure'],
  ['negative serial number', under(root, [local], { serial: 0x81 }), 'negative serial number'],
  ['unparsable address', under(root, [names(dns('localhost'), ip(1, 2, 3))]), 'cannot parse IP address of length 3'],
  ['unparsable name', under(root, [names(dns('localhost'), dns('zoë'))]), 'malformed'],
  [
    'unparsable subject',
    under(root, [local], { subject: seq(derValue(0x31, seq(derOid('2.5.4.3'), derValue(0x1c, Buffer.from('\0\0\0a'))))) }),
    'unsupported string type',
  ],
  ['duplicate extension', under(root, [local, unknown(false), unknown(false)]), 'duplicate extension'],
]

const serverOnly = usage('1.3.6.1.5.5.7.3.1')
const isAboutHost = (refusal) => /Common Name|not localhost|any names|IP SANs|not 127/.test(refusal ?? '')

/** A name, what the client sends and the server trusts, and whether Go accepts it. The host's name and the usage differ from a server's. */
export const clientCases = [
  ...certificateCases
    .filter(([name]) => !/^(no bundle|bundle without|empty names|negative serial|unparsable|duplicate extension)/.test(name))
    .map(([name, one, refusal]) => [name, one, !refusal || isAboutHost(refusal) || name.endsWith('for clients')]),
  ['only keyEncipherment', under(root, [keyUsage(0x20)]), true],
  ['for servers', under(root, [serverOnly]), false],
  ['intermediate for servers', through([isCa(), serverOnly]), false],
]

const [users, proxies] = ['users', 'proxies'].map((name) => issue(name, undefined, [isCa()]))
const team = issue('team', proxies, [isCa()])
const staff = issue('staff', users, [isCa()])
const impostor = issue('proxies', undefined, [isCa()])
const crossSigned = (by, extensions = [isCa()]) => issue('users', by, extensions, { keys: users.keys })
const oldProxy = issue('old', proxies, [clientOnly])

/** For a server that allows only the proxy name "proxy". Each case has the user with a header that names ann, and the user without one. */
export const frontProxyCases = {
  users,
  proxies,
  cases: [
    ['proxy', [issue('proxy', proxies, [])], 'ann', 401],
    ['proxy through an intermediate', [issue('proxy', team, []), team], 'ann', 401],
    ['proxy without its intermediate', [issue('proxy', team, [])], 401, 401],
    ['proxy with another name', [issue('other', proxies, [])], 401, 401],
    ['client', [issue('proxy', users, [])], 'proxy', 'proxy'],
    ['client through an intermediate', [issue('proxy', staff, []), staff], 'proxy', 'proxy'],
    ['client without a name', [issue('', users, [local])], 401, 401],
    ['client that also sends the proxy CA', [issue('proxy', users, []), proxies], 'proxy', 'proxy'],
    ["client that also sends a proxy's certificate", [issue('proxy', users, []), oldProxy, team], 'proxy', 'proxy'],
    ['client whose CA a namesake of the proxy CA signed', [issue('proxy', users, []), crossSigned(impostor), proxies], 'proxy', 'proxy'],
    ['client whose CA a proxy signed', [issue('proxy', users, []), crossSigned(oldProxy), oldProxy], 'proxy', 'proxy'],
    ['client whose CA the proxy CA signed', [issue('proxy', users, []), crossSigned(proxies)], 'ann', 'proxy'],
    ['stranger that sends both CAs', [issue('proxy', impostor, []), proxies, users], 401, 401],
  ],
}

/** A client with a CA of its own, which has nothing in common with the cases. */
export const markerCase = (name) => under(issue(`${name} CA`, undefined, [isCa()]), [], { name })

/** A client whose intermediate CA is valid for one more day, and its own certificate for three. */
export function shortLivedChain() {
  const between = issue('middle', root, [isCa()])
  return { sent: [issue('client', between, [], { days: [-1, 3] }), between], bundle: [authority([], { keys: root.keys, days: [-1, 3] })] }
}

/** The options of a TLS client that sends these certificates, however weak they are. */
export const clientOptions = (sent) => ({
  cert: pemOf(sent),
  key: sent[0]?.keys.privateKey.export({ type: 'pkcs8', format: 'pem' }),
  ca: [],
  ciphers: 'DEFAULT:@SECLEVEL=0',
  rejectUnauthorized: false,
})

/** The name under which an API server knows this client, or the status of its refusal. */
export async function userAt(server, sent, headers = {}) {
  const review = await reviewAt(server, sent, headers)
  return review.username ?? review
}

/** The same with the whole user. */
export async function reviewAt(server, sent, headers) {
  const options = { method: 'POST', agent: false, headers: { 'content-type': 'application/json', ...headers }, ...clientOptions(sent) }
  const call = request(`${server}/apis/authentication.k8s.io/v1/selfsubjectreviews`, options)
  const [response] = await once(call.end('{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}'), 'response')
  return JSON.parse(await text(response)).status?.userInfo ?? response.statusCode
}

export const pemOf = (certificates) => certificates.map(({ pem }) => pem).join('')

/** An admission webhook that allows everything, and counts its calls. */
export async function serveCase(t, { sent, host = 'localhost' }) {
  const key = sent[0].keys.privateKey.export({ type: 'pkcs8', format: 'pem' })
  const served = { calls: 0, url: '' }
  const server = createServer({ cert: pemOf(sent), key, ca: [], ciphers: 'DEFAULT:@SECLEVEL=0' }, async (request, response) => {
    served.calls++
    const { request: review, ...kind } = JSON.parse(await text(request))
    response.setHeader('content-type', 'application/json').setHeader('connection', 'close')
    response.end(JSON.stringify({ ...kind, response: { uid: review?.uid, allowed: true } }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return Object.assign(served, { url: `https://${host}:${server.address().port}/` })
}

/** What a server for these DNS names sends, and its CA. */
export const caseFor = (...dnsNames) => under(root, [names(...dnsNames.map(dns))])
