/**
 * Creates certificates, requests and keys for API objects with a third-party library: self-signed trust anchors and pod certificates.
 * Recorded changes refer to each value by its name in braces; see refusals.ts.
 */
import 'reflect-metadata'
import { createSign, generateKeyPairSync, type KeyObject, webcrypto } from 'node:crypto'
import {
  BasicConstraintsExtension,
  Pkcs10CertificateRequest,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509'

const ecdsa = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const second = 1000
const hour = 3600 * second

type Keys = Awaited<ReturnType<typeof createKeys>>
const createKeys = () => webcrypto.subtle.generateKey(ecdsa, true, ['sign', 'verify'])
const spki = (key: KeyObject): string => key.export({ type: 'spki', format: 'der' }).toString('base64')
const rfc3339 = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

interface CertificateOf {
  readonly keys: Keys
  readonly from: number
  readonly to: number
  readonly isAuthority?: boolean
  readonly dnsNames?: readonly string[]
}

async function createCertificate({ keys, from, to, isAuthority = false, dnsNames = [] }: CertificateOf): Promise<string> {
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      name: 'CN=test',
      keys: keys as never,
      signingAlgorithm: ecdsa,
      notBefore: new Date(from),
      notAfter: new Date(to),
      extensions: [
        new BasicConstraintsExtension(isAuthority),
        ...(dnsNames.length > 0 ? [new SubjectAlternativeNameExtension(dnsNames.map((value) => ({ type: 'dns' as const, value })))] : []),
      ],
    },
    webcrypto as never,
  )
  return `${certificate.toString('pem')}\n`
}

/** Returns two CA certificates and two invalid trust anchors: a leaf certificate and a PEM block with headers. */
export async function trustAnchors(): Promise<Record<'anchor' | 'other' | 'leaf' | 'headed', string>> {
  const [from, to] = [Date.UTC(2026, 0, 1), Date.UTC(2036, 0, 1)]
  const anchor = await createCertificate({ keys: await createKeys(), from, to, isAuthority: true })
  return {
    anchor,
    other: await createCertificate({ keys: await createKeys(), from, to, isAuthority: true }),
    leaf: await createCertificate({ keys: await createKeys(), from, to }),
    headed: anchor.replace('-----\n', '-----\na: b\n\n'),
  }
}

/**
 * Returns request data for the Pod with this UID, and valid and invalid certificates dated relative to `now` (milliseconds since the
 * epoch).
 */
export async function podCertificates(uid: string, now: number) {
  const keys = await createKeys()
  const request = await Pkcs10CertificateRequestGenerator.create({ keys: keys as never, signingAlgorithm: ecdsa }, webcrypto as never)
  const bytes = Buffer.from(request.rawData)
  const forged = Buffer.from(bytes)
  // Corrupt the signature, which ends at the last byte.
  forged.writeUInt8((forged.at(-1) ?? 0) ^ 1, forged.length - 1)
  const older = generateKeyPairSync('ec', { namedCurve: 'P-384' })
  const weak = generateKeyPairSync('ec', { namedCurve: 'secp224r1' })
  const short = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const from = Math.floor(now / second) * second
  const certificate = (more: Partial<CertificateOf> = {}) => createCertificate({ keys, from, to: from + 2 * hour, ...more })
  return {
    request: bytes.toString('base64'),
    forged: forged.toString('base64'),
    key: spki(older.publicKey),
    proof: createSign('sha256').update(uid).sign(older.privateKey, 'base64'),
    weak: spki(weak.publicKey),
    short: spki(short.publicKey),
    chain: await certificate(),
    strange: await certificate({ keys: await createKeys() }),
    brief: await certificate({ to: from + hour / 2 }),
    long: await certificate({ to: from + 25 * hour }),
    early: await certificate({ from: from - hour }),
    dotted: await certificate({ dnsNames: ['a..b', '.c'] }),
    from: rfc3339(from),
    'half an hour': rfc3339(from + hour / 2),
    'an hour': rfc3339(from + hour),
    'two hours': rfc3339(from + 2 * hour),
    'a day and an hour': rfc3339(from + 25 * hour),
    'an hour ago': rfc3339(from - hour),
  }
}

/** Returns the PodCertificateRequest status that a signer would write for this base64-encoded request, issued at `now`. */
export async function issuedFor(request: string, now: number): Promise<object> {
  const from = Math.floor(now / second) * second
  const certificate = await X509CertificateGenerator.create(
    {
      subject: 'CN=pod',
      issuer: 'CN=test',
      publicKey: await new Pkcs10CertificateRequest(request).publicKey.export(webcrypto as never),
      signingKey: (await createKeys()).privateKey as never,
      signingAlgorithm: ecdsa,
      notBefore: new Date(from),
      notAfter: new Date(from + 2 * hour),
    },
    webcrypto as never,
  )
  return {
    conditions: [{ type: 'Issued', status: 'True', reason: 'Signed', message: 'by the test', lastTransitionTime: rfc3339(from) }],
    certificateChain: certificate.toString('pem'),
    notBefore: rfc3339(from),
    beginRefreshAt: rfc3339(from + hour),
    notAfter: rfc3339(from + 2 * hour),
  }
}
